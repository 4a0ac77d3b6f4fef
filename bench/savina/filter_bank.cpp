// Measures a filter bank: several channels of delays, filters and samplers, whose results are
// added.
#include <utility>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

// A finite impulse response filter over the last samples. With a single 1 as its last coefficient,
// it is a delay.
class response {
 public:
  explicit response(std::vector<double> coefficients)
      : coefficients_(std::move(coefficients)), past_(coefficients_.size()) {}

  double operator()(double sample) {
    past_[at_] = sample;
    double sum = 0;
    std::size_t from = at_;
    for (const double each : coefficients_) {
      sum += each * past_[from];
      from = (from == 0 ? past_.size() : from) - 1;
    }
    at_ = at_ + 1 == past_.size() ? 0 : at_ + 1;
    return sum;
  }

 private:
  std::vector<double> coefficients_;
  std::vector<double> past_;
  std::size_t at_ = 0;
};

// Passes one of `rate` samples, and replaces the others by zeros.
class sampler {
 public:
  explicit sampler(std::size_t rate) : rate_(rate) {}

  double operator()(double sample) {
    const bool passes = count_ == 0;
    count_ = count_ + 1 == rate_ ? 0 : count_ + 1;
    return passes ? sample : 0.0;
  }

 private:
  std::size_t rate_;
  std::size_t count_ = 0;
};

struct setting {
  std::size_t channels;
  std::size_t columns;  // of the filters
  std::size_t samples;
};

response delay(std::size_t samples) {
  std::vector<double> coefficients(samples);
  coefficients.back() = 1;
  return response(std::move(coefficients));
}
response analysis(const setting& options, std::size_t channel) {
  std::vector<double> coefficients;
  for (std::size_t at = 0; at < options.columns; ++at) {
    coefficients.push_back(static_cast<double>((at + channel) % 7) / 8);
  }
  return response(std::move(coefficients));
}
response synthesis(const setting& options, std::size_t channel) {
  std::vector<double> coefficients;
  for (std::size_t at = 0; at < options.columns; ++at) {
    coefficients.push_back(static_cast<double>((at * channel + at) % 5) / 4);
  }
  return response(std::move(coefficients));
}
double source(std::size_t number) { return static_cast<double>(number % 1'000); }

// The expected result, computed without actors. All values are multiples of 1/32, so the sums are
// exact.
double by_hand(const setting& options) {
  double sum = 0;
  for (std::size_t channel = 0; channel < options.channels; ++channel) {
    response first = delay(options.channels - 1);
    response second = analysis(options, channel);
    sampler third(options.channels);
    response fourth = delay(options.channels - 1);
    response fifth = synthesis(options, channel);
    for (std::size_t number = 0; number < options.samples; ++number) {
      sum += fifth(fourth(third(second(first(source(number))))));
    }
  }
  return sum;
}

struct Sample {
  double value;
};
struct End {};
struct Stage : casty::protocol<Sample, End> {};

template <class Work>
casty::behavior<Stage> stage(Work work, casty::actor_ref<Stage> next) {
  return behaviors::with_state<Stage>(
      std::move(work),
      [next](Work& does, Sample m) {
        next.tell(Sample{does(m.value)});
        return behaviors::same;
      },
      [next](Work&, End) {
        next.tell(End{});
        return behaviors::stopped;
      });
}

struct Tagged {
  std::size_t channel;
  double value;
};
struct Ended {};
struct Joiner : casty::protocol<Tagged, Ended> {};

casty::behavior<Stage> tagged(std::size_t channel, casty::actor_ref<Joiner> to) {
  return behaviors::receive<Stage>(
      [=](Sample m) {
        to.tell(Tagged{channel, m.value});
        return behaviors::same;
      },
      [=](End) {
        to.tell(Ended{});
        return behaviors::stopped;
      });
}

// Adds the samples of a row when they arrive. The channels may arrive in any order.
struct joiner_state {
  struct row {
    std::size_t channels = 0;
    double sum = 0;
  };

  std::size_t channels;
  casty::reply_to<double> reply;
  std::vector<row> rows;
  std::vector<std::size_t> next = std::vector<std::size_t>(channels);  // next row of each channel
  std::size_t complete = 0;
  std::size_t ended = 0;
  double sum = 0;
};

casty::behavior<Joiner> joiner(const setting& options, casty::reply_to<double> reply) {
  return behaviors::with_state<Joiner>(
      joiner_state{options.channels, std::move(reply),
                   std::vector<joiner_state::row>(options.samples)},
      [](joiner_state& state, Tagged m) {
        joiner_state::row& row = state.rows[state.next[m.channel]++];
        row.sum += m.value;
        if (++row.channels == state.channels) {
          ++state.complete;
          state.sum += row.sum;
        }
        return behaviors::same;
      },
      [](joiner_state& state, Ended) -> casty::outcome {
        if (++state.ended < state.channels) {
          return behaviors::same;
        }
        bench::require(state.complete == state.rows.size(), "a sample is missing");
        state.reply.tell(state.sum);
        return behaviors::stopped;
      });
}

struct Start {
  setting options;
  casty::reply_to<double> reply;
};

casty::behavior<Start> producer() {
  return behaviors::receive<Start>([](casty::actor_context<Start>& ctx, const Start& m) {
    auto& system = ctx.system();
    const auto join = system.spawn(joiner(m.options, m.reply));
    std::vector<casty::actor_ref<Stage>> channels;
    for (std::size_t channel = 0; channel < m.options.channels; ++channel) {
      const auto last = system.spawn(tagged(channel, join));
      const auto fifth = system.spawn(stage(synthesis(m.options, channel), last));
      const auto fourth = system.spawn(stage(delay(m.options.channels - 1), fifth));
      const auto third = system.spawn(stage(sampler(m.options.channels), fourth));
      const auto second = system.spawn(stage(analysis(m.options, channel), third));
      channels.push_back(system.spawn(stage(delay(m.options.channels - 1), second)));
    }
    for (std::size_t number = 0; number < m.options.samples; ++number) {
      for (const auto& to : channels) {
        to.tell(Sample{source(number)});
      }
    }
    for (const auto& to : channels) {
      to.tell(End{});
    }
    return behaviors::stopped;
  });
}

void filter_bank(benchmark::State& state) {
  const setting options{8, static_cast<std::size_t>(bench::size(128, 16)),
                        static_cast<std::size_t>(bench::size(16'384, 100))};
  const double expected = by_hand(options);
  bench::measure_whole(state, [=](casty::actor_system& system) {
    const auto from = system.spawn(producer());
    const double sum = system.ask<Start>(from, options).within(bench::timeout_max).get();
    bench::require(sum == expected, "the sum of the samples is wrong");
  });
}
BENCHMARK(filter_bank)->Apply(bench::on_workers);

}  // namespace
