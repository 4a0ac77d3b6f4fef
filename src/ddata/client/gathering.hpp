/// @file
/// An operation that visits several shards: `size`, `pages` or `destroy` of a map or set.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "casty/ddata/page.hpp"
#include "ddata/client/batch_lanes.hpp"

namespace casty::ddata {

/// `size` and `destroy` ask all shards at once. `pages` asks one after the other, until the page is
/// full.
class gathering {
 public:
  /// @param from  Null unless the operation is `pages`.
  explicit gathering(const page_cursor* from) : cursor_(from == nullptr ? page_cursor() : *from) {}

  /// Takes the future of `whole`, and adds its first parts to the lanes.
  void begin(operation&& whole, batch_lanes& lanes);
  void receive(operation&& part, const record& reply, batch_lanes& lanes);
  void fail(errc failure, std::string_view reason) noexcept { reply_.fail(failure, reason); }

 private:
  void continue_page(operation&& part, batch_lanes& lanes);

  open_reply reply_;
  std::uint32_t missing_ = 0;
  std::uint64_t sum_ = 0;  // of the replies; for a page, its entries
  page_cursor cursor_;
  std::string entries_;
};

}  // namespace casty::ddata
