// Measures online facility location: customers arrive one after the other, and each area is an
// actor that may split into four.
#include <array>
#include <cmath>
#include <memory>
#include <random>
#include <vector>

#include "support/whole.hpp"

namespace {

namespace behaviors = casty::behaviors;

struct point {
  double x;
  double y;
};
struct box {
  point low;
  point high;

  [[nodiscard]] point middle() const noexcept {
    return {(low.x + high.x) / 2, (low.y + high.y) / 2};
  }
  [[nodiscard]] std::size_t quarter_of(point at) const noexcept {
    return (at.x < middle().x ? 0U : 1U) + (at.y < middle().y ? 0U : 2U);
  }
  [[nodiscard]] box quarter(std::size_t number) const noexcept {
    const point half = middle();
    const bool right = number % 2 == 1;
    const bool upper = number / 2 == 1;
    return {{right ? half.x : low.x, upper ? half.y : low.y},
            {right ? high.x : half.x, upper ? high.y : half.y}};
  }
};

struct totals {
  std::int64_t customers = 0;
  std::int64_t facilities = 0;
  std::int64_t cost = 0;  // rounded for each part, so that the order does not matter

  totals& operator+=(const totals& other) noexcept {
    customers += other.customers;
    facilities += other.facilities;
    cost += other.cost;
    return *this;
  }
  friend bool operator==(const totals&, const totals&) = default;
};

// A customer pays the distance to the nearest facility that its part knows. When all customers of a
// part have paid the cost of a facility, a facility opens in the middle of the part, and the part
// splits.
constexpr double facility_cost = 25;
constexpr int depth_max = 8;

struct part {
  box land;
  std::vector<point> known;  // facilities of the surrounding parts
  int depth = 0;
  totals now = {};
  double paid = 0;

  // Returns true if a facility opens.
  bool take(point customer) {
    double least = 2;
    for (const point& each : known) {
      least = std::min(least, std::hypot(each.x - customer.x, each.y - customer.y));
    }
    ++now.customers;
    paid += least;
    if (paid < facility_cost || depth == depth_max) {
      return false;
    }
    known.push_back(land.middle());
    ++now.facilities;
    return true;
  }
  [[nodiscard]] totals own() const {
    totals result = now;
    result.cost = std::llround(paid * 1'000);
    return result;
  }
  [[nodiscard]] part quarter(std::size_t number) const {
    return {land.quarter(number), known, depth + 1};
  }
};

const part whole_land{{{0, 0}, {1, 1}}, {{0.5, 0.5}}};

std::vector<point> customers(std::int64_t count) {
  std::mt19937_64 random(1);
  std::vector<point> points;
  for (std::int64_t each = 0; each < count; ++each) {
    const double x = static_cast<double>(random() >> 11) * 0x1p-53;
    const double y = static_cast<double>(random() >> 11) * 0x1p-53;
    points.push_back({x * x, y});  // more customers in the west
  }
  return points;
}

// The same computation without actors, for comparison.
struct sequential {
  explicit sequential(const part& first) : area(first) {}

  void take(point customer) {
    if (!quarters.empty()) {
      quarters[area.land.quarter_of(customer)].take(customer);
    } else if (area.take(customer)) {
      for (std::size_t each = 0; each < 4; ++each) {
        quarters.emplace_back(area.quarter(each));
      }
    }
  }
  [[nodiscard]] totals total() const {
    totals sum = area.own();
    for (const sequential& each : quarters) {
      sum += each.total();
    }
    return sum;
  }

  part area;
  std::vector<sequential> quarters;
};

struct Customer {
  point at;
};
struct Summed {
  totals sum;
};
struct Sum {
  casty::actor_ref<Summed> to;
};
struct Quadrant : casty::protocol<Customer, Sum, Summed> {};

struct quadrant_state {
  part area;
  std::vector<casty::actor_ref<Quadrant>> quarters = {};
  totals sum = {};
  std::size_t left = 0;
  std::optional<casty::actor_ref<Summed>> to = {};
};

// The first four quarters are distributed over the workers. Smaller ones run on the worker of their
// parent.
casty::behavior<Quadrant> quadrant(const part& first) {
  using context = casty::actor_context<Quadrant>;
  return behaviors::with_state<Quadrant>(
      quadrant_state{first},
      [](context& ctx, quadrant_state& state, const Customer& m) {
        if (!state.quarters.empty()) {
          state.quarters[state.area.land.quarter_of(m.at)].tell(m);
        } else if (state.area.take(m.at)) {
          for (std::size_t each = 0; each < 4; ++each) {
            auto made = quadrant(state.area.quarter(each));
            state.quarters.push_back(state.area.depth == 0 ? ctx.system().spawn(std::move(made))
                                                           : ctx.spawn(std::move(made)));
          }
        }
        return behaviors::same;
      },
      [](context& ctx, quadrant_state& state, const Sum& m) -> casty::outcome {
        state.sum = state.area.own();
        state.to = m.to;
        state.left = state.quarters.size();
        for (const auto& each : state.quarters) {
          each.tell(Sum{ctx.self()});
        }
        if (state.left > 0) {
          return behaviors::same;
        }
        state.to->tell(Summed{state.sum});
        return behaviors::stopped;
      },
      [](quadrant_state& state, const Summed& m) -> casty::outcome {
        state.sum += m.sum;
        if (--state.left > 0) {
          return behaviors::same;
        }
        state.to->tell(Summed{state.sum});
        return behaviors::stopped;
      });
}

struct Start {
  std::shared_ptr<const std::vector<point>> customers;
  casty::reply_to<totals> reply;
};
struct Producer : casty::protocol<Summed, Start> {};

casty::behavior<Producer> producer() {
  return behaviors::with_state<Producer>(
      std::optional<casty::reply_to<totals>>(),
      [](std::optional<casty::reply_to<totals>>& reply, const Summed& m) {
        reply->tell(m.sum);
        return behaviors::stopped;
      },
      [](casty::actor_context<Producer>& ctx, std::optional<casty::reply_to<totals>>& reply,
         const Start& m) {
        reply = m.reply;
        const auto land = ctx.system().spawn(quadrant(whole_land));
        for (const point& each : *m.customers) {
          land.tell(Customer{each});
        }
        land.tell(Sum{ctx.self()});
        return behaviors::same;
      });
}

void facility_location(benchmark::State& state) {
  const auto points =
      std::make_shared<const std::vector<point>>(customers(bench::size(100'000, 1'000)));
  sequential check(whole_land);
  for (const point& each : *points) {
    check.take(each);
  }
  const totals expected = check.total();
  bench::measure_whole(state, [&](casty::actor_system& system) {
    const auto root = system.spawn(producer());
    const totals found = system.ask<Start>(root, points).within(bench::timeout_max).get();
    bench::require(found == expected, "a customer or a facility is missing");
  });
}
BENCHMARK(facility_location)->Apply(bench::on_workers);

}  // namespace
