// The entities of a shop: orders that expire, wallets that pay for them, and lists of orders.
#pragma once

#include "casty/persistence.hpp"

#include "protocols.hpp"

namespace shop {

// clang-format off
struct PrintOpen { std::size_t count; casty::reply_to<bool> reply_to; };

struct OrderState { Status status = Status::none; Cents price = 0; };
struct Placed { Cents price; };
struct Became { Status status; };
struct OrderEvent : casty::protocol<Placed, Became> {};
struct Booked { Cents cents; };
// clang-format on

// Each order has a topic. Its subscribers learn of a change when the change is stored.
inline void publish(casty::command_context<Order>& ctx, const OrderChanged& change) {
  const auto data = casty::node_of(ctx.system()).distributed();
  ctx.after_commit([=] { (void)data.topic<OrderChanged>(change.order).publish(change); });
}

// Reminders and messages in the outbox are stored with the events: all of them, or none.
inline casty::behavior<Order> order(const std::string& id, const casty::journal& journal) {
  // part: an order
  using context = casty::command_context<Order>;
  using effect = casty::effect<OrderEvent>;

  const auto place = [id](context& ctx, const OrderState& s, const Place& m) -> effect {
    m.reply_to.tell(s.status == Status::none);
    if (s.status != Status::none) {
      return behaviors::same;
    }
    ctx.reminders().once("expiry", Expire{}, m.valid_for);
    ctx.outbox().tell<Add>(lists["open"], id);
    publish(ctx, {id, Status::open});
    return behaviors::persisted(Placed{m.price});
  };
  const auto expire = [id](context& ctx, Expire) {
    ctx.outbox().tell<Remove>(lists["open"], id);
    publish(ctx, {id, Status::expired});
    return behaviors::persisted(Became{Status::expired});
  };
  // end of part
  const auto pay = [id](context& ctx, const OrderState& s, const Pay& m) -> effect {
    m.reply_to.tell(s.status == Status::open);
    if (s.status != Status::open) {
      return behaviors::same;
    }
    ctx.reminders().cancel("expiry");
    ctx.outbox().tell<Charge>(wallets[m.wallet], id, s.price);
    publish(ctx, {id, Status::paying});
    return behaviors::persisted(Became{Status::paying});
  };
  const auto settle = [id](context& ctx, Settle m) {
    ctx.outbox().tell<Remove>(lists["open"], id);
    const Status status = m.is_paid ? Status::paid : Status::declined;
    publish(ctx, {id, status});
    return behaviors::persisted(Became{status});
  };
  const auto get_status = [](const OrderState& s, const GetStatus& m) {
    m.reply_to.tell(s.status);
    return behaviors::same;
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "order/" + id,
      .journal = journal,
      .initial_state = OrderState{},
      .on_event = casty::on_event<OrderEvent>(
          [](Placed e) { return OrderState{Status::open, e.price}; },
          [](OrderState s, Became e) { return OrderState{e.status, s.price}; }),
      .on_command = casty::on_command<Order>(place, expire, pay, settle, get_status)});
}

inline casty::behavior<Wallet> wallet(const std::string& id, const casty::journal& journal) {
  const auto top_up = [](Cents balance, const TopUp& m) {
    m.reply_to.tell(balance + m.cents);
    return behaviors::persisted(Booked{m.cents});
  };
  // part: a payment
  const auto charge = [](casty::command_context<Wallet>& ctx, Cents balance,
                         const Charge& m) -> casty::effect<Booked> {
    ctx.outbox().tell<Settle>(orders[m.order], m.cents <= balance);
    if (m.cents > balance) {
      return behaviors::same;
    }
    return behaviors::persisted(Booked{-m.cents});
  };
  // end of part
  const auto get_balance = [](Cents balance, const GetBalance& m) {
    m.reply_to.tell(balance);
    return behaviors::same;
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "wallet/" + id,
      .journal = journal,
      .initial_state = Cents{0},
      .on_event = casty::on_event<Booked>([](Cents sum, Booked e) { return sum + e.cents; }),
      .on_command = casty::on_command<Wallet>(top_up, charge, get_balance)});
}

// The messages of an order arrive in their order, so `Remove` never comes before its `Add`.
inline casty::behavior<List> list(const std::string& id, const casty::journal& journal) {
  const auto added = [](Ids ids, const Add& e) {
    ids.insert(e.order);
    return ids;
  };
  const auto removed = [](Ids ids, const Remove& e) {
    ids.erase(e.order);
    return ids;
  };
  const auto add = [](const Add& m) { return behaviors::persisted(m); };
  const auto remove = [](const Remove& m) { return behaviors::persisted(m); };
  const auto get_orders = [](const Ids& ids, const GetOrders& m) {
    m.reply_to.tell(ids);
    return behaviors::same;
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "list/" + id,
      .journal = journal,
      .initial_state = Ids{},
      .on_event = casty::on_event<casty::protocol<Add, Remove>>(added, removed),
      .on_command = casty::on_command<List>(add, remove, get_orders),
      .snapshots = {.events = 1000, .deletes_events = true},
      .commands_per_write = 100});  // all orders send to it
}

}  // namespace shop
