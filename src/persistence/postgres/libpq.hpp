/// @file
/// The table of functions through which casty calls libpq.
///
/// A shared casty-core loads libpq at the first connection, and a static one links it. See
/// docs/decisions/0104-loading-libpq.md.
#pragma once

#include <libpq-fe.h>

/// Applies a macro to each function that casty calls. All of them exist in libpq 14.
#define CASTY_LIBPQ_FUNCTIONS(EACH) \
  EACH(PQbackendPID)                \
  EACH(PQclear)                     \
  EACH(PQconndefaults)              \
  EACH(PQconnectdbParams)           \
  EACH(PQconninfoFree)              \
  EACH(PQconninfoParse)             \
  EACH(PQconsumeInput)              \
  EACH(PQenterPipelineMode)         \
  EACH(PQerrorMessage)              \
  EACH(PQexitPipelineMode)          \
  EACH(PQfformat)                   \
  EACH(PQfinish)                    \
  EACH(PQflush)                     \
  EACH(PQgetisnull)                 \
  EACH(PQgetlength)                 \
  EACH(PQgetResult)                 \
  EACH(PQgetvalue)                  \
  EACH(PQisBusy)                    \
  EACH(PQntuples)                   \
  EACH(PQpipelineSync)              \
  EACH(PQresultErrorField)          \
  EACH(PQresultErrorMessage)        \
  EACH(PQresultStatus)              \
  EACH(PQsendQuery)                 \
  EACH(PQsendQueryParams)           \
  EACH(PQsetnonblocking)            \
  EACH(PQsetNoticeReceiver)         \
  EACH(PQsocket)                    \
  EACH(PQstatus)                    \
  EACH(PQtransactionStatus)

namespace casty::postgres {

/// Pointers to the functions of one copy of libpq, under their own names.
struct libpq_functions {
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a member
#define CASTY_LIBPQ_MEMBER(name) decltype(&::name) name;
  CASTY_LIBPQ_FUNCTIONS(CASTY_LIBPQ_MEMBER)
#undef CASTY_LIBPQ_MEMBER
};

/// Returns the table, and loads libpq if necessary. After one call has succeeded, no call fails.
///
/// @throws  `casty::error` with bad_argument, if libpq cannot be loaded or lacks a function.
/// @thread  Any.
[[nodiscard]] const libpq_functions& libpq();

}  // namespace casty::postgres
