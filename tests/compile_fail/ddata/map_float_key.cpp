// expect: casty::distributed: equal keys of this type can have different bytes
// expect-note: cannot_be_a_key<Point, double>
#include "casty/ddata.hpp"

struct Point {
#ifdef CASTY_CONTROL
  int x, y;
#else
  double x, y;
#endif
};

bool store(const casty::distributed_data& data) {
  return data.map<Point, double>("heights").put({1, 2}, 3.5).get();
}
