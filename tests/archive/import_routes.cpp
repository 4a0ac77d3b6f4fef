// The import of a database that still has the records of a retired type.
#include "archive/import_routes.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/folder.hpp"
#include "support/till_kit.hpp"

namespace import_routes_test {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;
using doctest::Contains;

struct Ping {};
constexpr casty::entity_type<Ping> orders("orders");

void host_orders(casty::simulation::node& node) {
  (void)node.system().host(orders,
                           casty::behaviors::entity(0, casty::on_event<Ping>([](int&, Ping) {}),
                                                    casty::on_command<Ping>([](Ping) {})));
}

// The new cluster has never seen the type, so the manifest does not list it.
void export_without_tills(const std::string& path) {
  till_cluster former;
  former.options.node.storage = "postgresql://simulated";
  bool has_tills = true;
  former.program = [&](casty::simulation::node& node) {
    host_orders(node);
    if (has_tills) {
      (void)host_tills(node.system(), former.world, former.hosted);
    }
  };
  former.run([&](cluster& c) {
    (void)c[0].system().ask<Book>(tills["a"], Order{.id = 1, .cents = 1, .reminds = true}).get();
    has_tills = false;
    for (unsigned each = 0; each < 3; ++each) {
      c[each].kill();
      c[each].wipe_disk();
    }
    for (unsigned each = 0; each < 3; ++each) {
      c[each].start();
    }
    c.run_for(30s);
    REQUIRE(support::error_text(c[0].system().export_archive(path).wait()) == "");
  });
}

TEST_CASE("archive/import_routes: replicated files take a backup without its retired type") {
  const support::folder files;
  const std::string path = files.file("archive");
  export_without_tills(path);

  for (const std::vector<std::string>& skip : {std::vector<std::string>{"tills"}, {}}) {
    till_cluster target;
    target.options.node.awaits_import = true;
    target.program = host_orders;
    target.run([&](cluster& c) {
      const auto restore = [&](const casty::import_options& options) {
        return support::error_text(c[0].system().import_archive({path}, options).wait());
      };

      CHECK(restore({.skip = skip}).c_str() ==
            Contains("'tills/a' begins with the name_prefix of no"));
      CHECK(restore({.skip = {"till"}, .skip_names = {"tills/"}}).c_str() ==
            Contains("neither in the"));
      CHECK(restore({.skip = skip, .skip_names = {"tills/"}}) == "");
    });
  }
}

}  // namespace import_routes_test
