#include "ledger/generate_file.hpp"

#include <algorithm>
#include <cstdint>

#include "ledger/bytes.hpp"
#include "ledger/generate.hpp"
#include "ledger/line.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"

namespace ledger {

namespace {

constexpr std::uint64_t batch_lines = 4096;

void write_lines(byte_sink& to, const generated_file& wanted, signals& stopped) {
  line_generator lines(wanted);
  progress shown("generating", wanted.transactions);
  to.write(header_text);
  to.write("\n");
  for (std::uint64_t done = 0; done < wanted.transactions;) {
    const std::uint64_t batch_end = std::min(done + batch_lines, wanted.transactions);
    for (; done < batch_end; ++done) {
      to.write(lines.next());
    }
    stopped.check();
    shown.update(done, done);
  }
  shown.finish(wanted.transactions, wanted.transactions);
}

}  // namespace

void generate_file(const generate_options& options, signals& stopped) {
  if (options.output == "-") {
    standard_output output(stopped);
    write_lines(output, options.wanted, stopped);
    output.flush();
  } else {
    output_file output(options.output);
    write_lines(output, options.wanted, stopped);
    output.complete();
    output.publish();
  }
}

}  // namespace ledger
