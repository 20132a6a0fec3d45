// SPDX-License-Identifier: GPL-2.0-or-later
// Thin RAII wrappers around SQLite for the history database.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/fd.h"

struct sqlite3;
struct sqlite3_stmt;

namespace o2lab {

/// A prepared SQLite statement. The Database must outlive it. On an SQLite error, the methods throw
/// ErrorKind::environment with a message that includes the SQL text.
class Statement {
 public:
  /// Binds a value to the next unbound "?" parameter of the statement, from left to right.
  Statement& bind(const std::string& text);
  Statement& bind(int64_t number);
  Statement& bind(int number) { return bind(int64_t{number}); }
  Statement& bind(double number);
  Statement& bind(const std::optional<Duration>& time);  ///< binds nanoseconds, or NULL for nullopt
  /// Goes to the next row; false if there is none.
  bool step();
  /// Runs the statement to its end and resets it for new parameters.
  void run();

  std::string text(int column) const;
  int64_t integer(int column) const;
  double real(int column) const;
  std::optional<Duration> time(int column) const;

 private:
  friend class Database;
  Statement(sqlite3* db, const std::string& sql);
  void throw_on_sqlite_error(int code) const;
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const;
  };
  sqlite3* db_;
  std::unique_ptr<sqlite3_stmt, Finalize> statement_;
  int bound_parameter_count_ = 0;
};

/// A connection to an SQLite file that several processes may use. Waits up to 20 s for a lock that another
/// process holds.
class Database {
 public:
  /// Opens or creates the database file. Throws ErrorKind::environment, naming the file, if that fails.
  explicit Database(const fs::path& file);
  Statement prepare(const std::string& sql) { return {db_.get(), sql}; }
  /// Runs SQL without parameters or results.
  void run(const std::string& sql);
  int changed_row_count() const;
  int64_t last_insert_rowid() const;

 private:
  struct Close {
    void operator()(sqlite3* db) const;
  };
  std::unique_ptr<sqlite3, Close> db_;
};

/// A write transaction; rolls back unless committed. BEGIN IMMEDIATE waits for other writers at the start
/// instead of failing in the middle.
class Transaction {
 public:
  explicit Transaction(Database& db) : db_(db) { db_.run("BEGIN IMMEDIATE"); }
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  ~Transaction();
  void commit();

 private:
  Database& db_;
  bool committed_ = false;
};

}  // namespace o2lab
