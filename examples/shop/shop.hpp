// The entities of a shop: orders that expire, wallets that pay for them, and lists of orders.
// The id of a wallet is the name of its customer.
#pragma once

#include "bank.hpp"

namespace shop {

// clang-format off
struct OrderState { Status status = Status::none; Cents price = 0; std::string note = {};
                    casty::caller customer = {}; };
struct Placed { Cents price; std::string note = {}; casty::caller customer = {}; };
struct Became { Status status; };
struct Booked { Cents cents; };
// part: an order
using OrderEvent = casty::protocol<Placed, Became>;
using context = casty::entity_context<Order, OrderEvent>;

inline Verdict place(context& ctx, const OrderState& s, const Place& m) {
  if (s.status != Status::none || m.price <= 0) {
    return casty::rejected(m.price <= 0 ? Refusal::bad_price : Refusal::exists);
  }
  ctx.reminders().once("expiry", Expire{}, m.valid_for);
  ctx.outbox().tell<Add>(lists["open"], ctx.id());
  ctx.persist(Placed{m.price, m.note, m.caller});
  return {};
}

inline Lookup details(const OrderState& s, const GetDetails& m) {
  if (s.status == Status::none) {
    return casty::rejected(Refusal::not_found);
  }
  if (m.caller != s.customer) {
    return casty::rejected(Refusal::forbidden);
  }
  return Details{s.status, s.price, s.note};
}
// end of part

// part: a payment
inline Verdict pay(context& ctx, const OrderState& s, const Pay& m) {
  if (s.status != Status::open) {
    return casty::rejected(Refusal::not_open);
  }
  if (m.caller != s.customer) {
    return casty::rejected(Refusal::forbidden);
  }
  if (m.means == Means::card) {
    ctx.call(ChargeCard{m.card, s.price}, 20s);
  } else {
    ctx.outbox().tell<Charge>(wallets[m.caller.name], ctx.id(), s.price);
  }
  ctx.reminders().cancel("expiry");
  ctx.persist(Became{Status::paying});
  return {};
}

inline void finish(context& ctx, Status status) {
  ctx.outbox().tell<Remove>(lists["open"], ctx.id());
  ctx.persist(Became{status});
}
inline void settle(context& ctx, Settle m) {
  finish(ctx, m.is_paid ? Status::paid : Status::declined);
}
// end of part

// part: the entity of an order
inline casty::entity_behavior<Order> order(const Bank& bank) {
  return behaviors::entity(OrderState{},
      casty::on_event<OrderEvent>(
          [](OrderState& s, const Placed& e) { s = {Status::open, e.price, e.note, e.customer}; },
          [](OrderState& s, Became e) { s.status = e.status; }),
      casty::on_command<Order>(place, pay, settle, details,
          [](context& ctx, Expire) { finish(ctx, Status::expired); },
          [](context& ctx, const answered<ChargeCard>& m) { settle(ctx, {m.reply}); },
          // Nobody knows whether the card was charged.
          [](context& ctx, const unanswered<ChargeCard>& m) { ctx.call(CancelCharge{m.key}); },
          [](context& ctx, const answered<CancelCharge>&) { finish(ctx, Status::declined); },
          [](const OrderState& s, const GetStatus&) { return s.status; }),
      casty::perform<ChargeCard>(bank, {.timeout = 5s}), casty::perform<CancelCharge>(bank));
}
// end of part

inline casty::entity_behavior<Wallet> wallet() {
  using wallet_context = casty::entity_context<Wallet, Booked>;
  return behaviors::entity(Cents{0},
      casty::on_event<Booked>([](Cents& balance, Booked e) { balance += e.cents; }),
      casty::on_command<Wallet>(
          [](wallet_context& ctx, Cents balance, const TopUp& m) {
            ctx.persist(Booked{m.cents});
            return balance + m.cents;
          },
          [](wallet_context& ctx, Cents balance, const Charge& m) {
            ctx.outbox().tell<Settle>(orders[m.order], m.cents <= balance);
            ctx.persist(Booked{m.cents <= balance ? -m.cents : 0});
          },
          [](Cents balance, const GetBalance&) { return balance; }));
}

// The messages of an order arrive in their order, so `Remove` never comes before its `Add`.
inline casty::entity_behavior<List> list() {
  using Change = casty::protocol<Add, Remove>;
  using list_context = casty::entity_context<List, Change>;
  return behaviors::entity(Ids{},
      casty::on_event<Change>([](Ids& ids, const Add& e) { ids.insert(e.order); },
                              [](Ids& ids, const Remove& e) { ids.erase(e.order); }),
      casty::on_command<List>([](list_context& ctx, const Add& m) { ctx.persist(m); },
                              [](list_context& ctx, const Remove& m) { ctx.persist(m); },
                              [](const Ids& ids, const GetOrders&) { return ids; }));
}

inline void open_shop(casty::clustered_actor_system& node, const Bank& bank) {
  node.host(orders, order(bank));
  node.host(wallets, wallet());
  node.host(lists, list(), {.snapshots = {{.events = 1000, .deletes_events = true}}});
}

}  // namespace shop
