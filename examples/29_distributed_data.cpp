// The distributed data structures, as in the README of the Python library casty. This node is a
// cluster of one; with seed nodes, the same calls share the data among all members.
#include <chrono>
#include <exception>
#include <iostream>
#include <optional>
#include <string>

#include "casty/ddata.hpp"

using namespace std::chrono_literals;

struct User {
  std::string name, email;
};

// part: collections
void use_collections(casty::clustered_actor_system& node) {
  auto data = node.distributed();

  auto views = data.counter("page-views");
  views.increment(100).get();
  views.decrement(10).get();
  std::cout << views.get().get() << '\n';  // 90

  auto users = data.map<std::string, User>("users");
  users.put("alice", User{"Alice", "alice@example.com"}).get();
  std::cout << users.get("alice").get().value_or(User{}).email << '\n';
  std::cout << users.contains("alice").get() << '\n';  // true
  std::cout << users.erase("alice").get() << '\n';     // true: it existed

  auto tags = data.set<std::string>("active-tags");
  std::cout << tags.add("python").get() << '\n';  // true
  std::cout << tags.add("python").get() << '\n';  // false
  std::cout << tags.size().get() << '\n';         // 1

  auto jobs = data.queue<std::string>("work-queue");
  jobs.enqueue("task-1").get();
  std::cout << jobs.peek().get().value_or("none") << '\n';     // task-1
  std::cout << jobs.dequeue().get().value_or("none") << '\n';  // task-1
  std::cout << jobs.dequeue().get().value_or("none") << '\n';  // none
}
// end of part

// part: coordination
void coordinate(const casty::distributed_data& data) {
  auto lock = data.lock("deploy-lock");
  lock.acquire().get();                           // waits until it is granted
  std::cout << lock.release().get() << '\n';      // true
  std::cout << lock.try_acquire().get() << '\n';  // true: it was free

  auto pool = data.semaphore("db-pool", 5);
  pool.acquire().get();
  std::cout << pool.release().get() << '\n';  // true

  // Without a name, each node is one party.
  auto first = data.barrier("phase-1", {.party = "a"}).arrive(3);
  auto second = data.barrier("phase-1", {.party = "b"}).arrive(3);
  data.barrier("phase-1", {.party = "c"}).arrive(3).get();
  first.get();
  second.get();
}
// end of part

// part: lifetimes
void use_lifetimes(const casty::distributed_data& data) {
  auto logins = data.map<std::string, std::string>("logins");
  logins.put("token-7", "alice", 30min).get();
  // Each request renews the login. The result is false once it has expired.
  std::cout << logins.expire("token-7", 30min).get() << '\n';  // true

  // A rate limit: 100 requests in the minute that begins with the first one.
  auto requests = data.counter("requests/alice");
  std::cout << (requests.increment(1, 1min).get() <= 100) << '\n';  // true
}
// end of part

// part: pages
void print_all(const casty::distributed_map<std::string, int>& scores) {
  for (casty::page_cursor cursor; !cursor.is_at_end();) {
    const auto page = scores.pages(cursor).get();
    for (const auto& [name, score] : page.entries) {
      std::cout << name << ' ' << score << '\n';
    }
    cursor = page.next;
  }
}
// end of part

int main() {
  try {
    casty::clustered_actor_system node({.name = "my-app", .log = casty::log_level::warning});
    std::cout << std::boolalpha;
    use_collections(node);
    coordinate(node.distributed());
    use_lifetimes(node.distributed());

    auto kept = node.distributed(casty::in_memory_journal());  // or sqlite_journal("data.db")
    std::cout << kept.counter("hits", {.timeout = 5s}).increment(10).get() << '\n';
    auto scores = kept.map<std::string, int>("scores");
    scores.compare_and_set("bob", std::nullopt, 7).get();
    print_all(scores);
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
// 90
// alice@example.com
// true
// true
// true
// false
// 1
// task-1
// task-1
// none
// true
// true
// true
// true
// true
// 10
// bob 7
