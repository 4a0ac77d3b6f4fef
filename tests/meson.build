doctest = dependency('doctest', required: get_option('tests'))
# Distributions compile RapidCheck with libstdc++. Only three test cases need it.
lacks_rapidcheck = uses_libcxx
rapidcheck = lacks_rapidcheck ? declare_dependency() : dependency('rapidcheck', required: get_option('tests'))
if not (doctest.found() and rapidcheck.found())
  message('doctest or rapidcheck is missing: no tests are built')
  subdir_done()
endif

# Tests that gain nothing from a sanitizer are built only without one.
sanitized = get_option('b_sanitize') != 'none'

# The libraries and examples do without std::jthread, which is experimental in libc++ 19.
jthread_args = uses_libcxx ? '-D_LIBCPP_ENABLE_EXPERIMENTAL' : []

# With these assertions of doctest, an exception ends the test case. They compile to less code.
test_args = [
  casty_warnings,
  '-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS',
  sanitized ? '-DCASTY_SANITIZED' : [],
  lacks_rapidcheck ? '-DCASTY_WITHOUT_RAPIDCHECK' : [],
  jthread_args,
  sanitized or not is_optimized ? '-DCASTY_FEW_SEEDS' : [],
]

# One program per suite, but `structures` is a part of the suite ddata. Each test has the path of its
# header or source. Tests on threads are apart from those in virtual time, because only they need the
# thread sanitizer.
unit_tests = {
  'meta': [
    'meta/argument_pack.cpp',
    'meta/call_probe.cpp',
    'meta/copyable.cpp',
    'meta/fields.cpp',
    'meta/initializers.cpp',
    'meta/type_list.cpp',
    'meta/type_name.cpp',
  ],
  'config': [
    'config/dump.cpp',
    'config/foreign_syntax.cpp',
    'config/load.cpp',
    'config/load_broken.cpp',
    'config/name_pattern.cpp',
    'config/old_keys.cpp',
    'config/secret_file.cpp',
    'config/settings.cpp',
    'config/shared_configuration.cpp',
  ],
  'core': [
    'core/joined.cpp',
    'core/address.cpp',
    'core/await_separately.cpp',
    'core/behavior.cpp',
    'core/behaviors.cpp',
    'core/detail/closure.cpp',
    'core/detail/handler_group.cpp',
    'core/detail/message_sets.cpp',
    'core/detail/returned_reply.cpp',
    'core/duration.cpp',
    'core/errc_traits.cpp',
    'core/error.cpp',
    'core/field_numbers.cpp',
    'core/detail/message_views.cpp',
    'core/detail/interceptor.cpp',
    'core/lifecycle.cpp',
    'core/mailbox.cpp',
    'core/protocol.cpp',
    'core/protocol_declared.cpp',
    'core/protocol_large.cpp',
    'core/ref.cpp',
    'core/reply_to.cpp',
    'core/request.cpp',
    'core/request_shapes.cpp',
    'core/result.cpp',
    'core/pending_send.cpp',
    'core/detail/shared_function.cpp',
    'core/supervision.cpp',
    'core/task.cpp',
    'core/utc_time.cpp',
    'core/foreign_awaitable.cpp',
  ],
  'runtime': [
    'os/files.cpp',
    'os/process.cpp',
    'os/sockets.cpp',
    'os/word_waits.cpp',
    'runtime/asio.cpp',
    'runtime/messaging/ask_errors.cpp',
    'runtime/messaging/ask.cpp',
    'runtime/messaging/ask_deadlines.cpp',
    'runtime/messaging/ask_pipes.cpp',
    'runtime/messaging/failure_reasons.cpp',
    'runtime/blocking.cpp',
    'runtime/state/cell_allocator.cpp',
    'runtime/system/spawn_config.cpp',
    'runtime/context_waits.cpp',
    'runtime/coroutines.cpp',
    'runtime/ask_lambdas.cpp',
    'runtime/ask_many.cpp',
    'runtime/actor/keyed_pipes.cpp',
    'runtime/actor/foreign_stop.cpp',
    'runtime/messaging/guest_wait.cpp',
    'runtime/endings.cpp',
    'runtime/events.cpp',
    'runtime/threads_fork.cpp',
    'runtime/actor/idle_stop.cpp',
    'runtime/actor/interceptors.cpp',
    'runtime/scheduler/long_turns.cpp',
    'runtime/scheduler/migration.cpp',
    'runtime/scheduler/migration_groups.cpp',
    'runtime/scheduler/migration_in_flight.cpp',
    'runtime/scheduler/migration_seeds.cpp',
    'runtime/scheduler/placement.cpp',
    'runtime/scheduler/placement_plan.cpp',
    'runtime/scheduler/spin_budget.cpp',
    'runtime/actor/lifecycle.cpp',
    'runtime/actor/lifecycle_destructors.cpp',
    'runtime/actor/lifecycle_hooks.cpp',
    'runtime/local_worker.cpp',
    'runtime/local_worker_endings.cpp',
    'runtime/local_worker_seeds.cpp',
    'runtime/log.cpp',
    'runtime/mailboxes.cpp',
    'runtime/actor/stash.cpp',
    'runtime/actor/stash_model.cpp',
    'runtime/actor/states.cpp',
    'runtime/actor/states_model.cpp',
    'runtime/local_worker_guest.cpp',
    'runtime/messaging/given_failures.cpp',
    'runtime/messaging/blocked_sends.cpp',
    'runtime/messaging/bounded_mailbox_reports.cpp',
    'runtime/messaging/mailbox_transit.cpp',
    'runtime/messaging/urgent_messages_combined.cpp',
    'runtime/messaging/urgent_messages.cpp',
    'runtime/memory.cpp',
    'runtime/messages.cpp',
    'runtime/services/log_thread.cpp',
    'runtime/services/names.cpp',
    'runtime/services/node_calls.cpp',
    'runtime/services/place_pool.cpp',
    'runtime/services/printable_text.cpp',
    'runtime/services/default_platform.cpp',
    'runtime/random_trees.cpp',
    'runtime/receptionist.cpp',
    'runtime/memory/trim.cpp',
    'runtime/scheduler/worker_idle.cpp',
    'runtime/messaging/bounded_mailbox_full.cpp',
    'runtime/routers.cpp',
    'runtime/routers_group.cpp',
    'runtime/routers_workers.cpp',
    'runtime/messaging/inflight_sends.cpp',
    'runtime/system/ordered_stop.cpp',
    'runtime/system/signal_wait.cpp',
    'runtime/system/termination_hooks.cpp',
    'runtime/scheduler/suspended_handlers.cpp',
    'runtime/actor/supervision.cpp',
    'runtime/actor/supervision_backoff.cpp',
    'runtime/actor/supervision_coroutines.cpp',
    'runtime/actor/supervision_escalation.cpp',
    'runtime/actor/supervision_groups.cpp',
    'runtime/actor/supervision_restarts.cpp',
    'runtime/threads.cpp',
    'runtime/threads_mailboxes.cpp',
    'runtime/state/giveaway_pause.cpp',
    'runtime/state/timer_wheel.cpp',
    'runtime/timers.cpp',
    'runtime/timers_due.cpp',
    'runtime/timers_full_mailbox.cpp',
    'runtime/timers_late.cpp',
    'runtime/timers_threads.cpp',
    'runtime/actor/death_watch.cpp',
    'runtime/turns.cpp',
    'runtime/memory/aligned_mmap.cpp',
    'runtime/memory/brief_wait.cpp',
    'runtime/services/control_groups.cpp',
    'runtime/services/processor_count.cpp',
  ],
  'examples': [
    'examples/on_test_system.cpp',
  ],
  'observe': [
    'observe/access.cpp',
    'observe/actor_survey.cpp',
    'observe/event_text.cpp',
    'observe/findings.cpp',
    'observe/http_budget.cpp',
    'observe/http_server.cpp',
    'observe/local_client.cpp',
    'observe/local_server.cpp',
    'observe/observer.cpp',
    'runtime/actor/journal_times.cpp',
    'runtime/metrics.cpp',
    'runtime/scheduler/census.cpp',
    'runtime/scheduler/sampler.cpp',
    'runtime/scheduler/worker_checks.cpp',
    'runtime/services/loss_log.cpp',
    'runtime/services/top_list.cpp',
    'runtime/trace.cpp',
    'sharding/shard_meter.cpp',
    'sharding/detail/heap_bytes.cpp',
  ],
  'testkit': [
    'testkit/behavior_kit.cpp',
    'testkit/effects.cpp',
    'testkit/faulty_disk.cpp',
    'testkit/linearizability.cpp',
    'testkit/probe.cpp',
    'testkit/reminders.cpp',
    'testkit/seeds.cpp',
    'testkit/test_system.cpp',
    'testkit/test_system_busy.cpp',
    'testkit/unexpected.cpp',
  ],
  'sources': ['sources/reader.cpp', 'sources/sink.cpp'],
  'remote': [
    'remote/events.cpp',
    'remote/node.cpp',
    'remote/node_asks.cpp',
    'remote/node_clients.cpp',
    'remote/node_forged.cpp',
    'remote/node_goodbye.cpp',
    'remote/node_golden.cpp',
    'remote/node_limits.cpp',
    'remote/node_losses.cpp',
    'remote/node_lost.cpp',
    'remote/node_inbound.cpp',
    'remote/node_owed.cpp',
    'remote/node_refs.cpp',
    'remote/node_paths.cpp',
    'remote/node_schemas.cpp',
    'remote/detail/message_codec.cpp',
    'wire/detail/reply_member.cpp',
    'remote/refusal_log.cpp',
    'remote/secret_numbers.cpp',
    'remote/storm.cpp',
    'remote/error_code.cpp',
    'remote/failure_notice.cpp',
  ],
  'cluster': [
    'cluster/driver/seed_names.cpp',
    'cluster/members.cpp',
    'cluster/client_credentials.cpp',
    'cluster/node/credential_report.cpp',
    'cluster/node/default_secret.cpp',
    'cluster/node/node_options.cpp',
    'cluster/node/socket_platform.cpp',
    'cluster/node/store_options.cpp',
    'cluster/services/shared_services.cpp',
    'remote/detail/reachability.cpp',
    'cluster/system.cpp',
    'cluster/system_cold.cpp',
    'cluster/system_lookup.cpp',
    'cluster/system_options.cpp',
  ],
  'membership': [
    'cluster/admin/admin.cpp',
    'cluster/admin/copy_admin.cpp',
    'cluster/admin/link_findings.cpp',
    'cluster/previous/client_messages.cpp',
    'cluster/broadcast.cpp',
    'cluster/driver/attached_services.cpp',
    'cluster/driver/membership_driver.cpp',
    'cluster/membership/failure_detector.cpp',
    'cluster/membership/formation.cpp',
    'cluster/membership/gossip.cpp',
    'cluster/membership/leader_decisions.cpp',
    'cluster/membership/leader_duty.cpp',
    'cluster/membership/membership_admission.cpp',
    'cluster/membership/member_lease.cpp',
    'cluster/membership/member_watch.cpp',
    'cluster/membership/membership.cpp',
    'cluster/membership/membership_faults.cpp',
    'cluster/membership/membership_scenarios.cpp',
    'cluster/membership/membership_timelines.cpp',
    'cluster/membership/membership_traffic.cpp',
    'cluster/membership/open_commands.cpp',
    'cluster/membership/quorum_loss.cpp',
    'cluster/node/configured_timing.cpp',
    'cluster/node/member_events.cpp',
    'cluster/node/node_membership.cpp',
    'cluster/node/node_membership_restarts.cpp',
    'cluster/services/copy_owners.cpp',
    'cluster/services/copy_reports.cpp',
    'cluster/services/loss_watch.cpp',
    'cluster/services/node_barriers.cpp',
    'cluster/services/node_copies.cpp',
    'cluster/services/node_shards.cpp',
    'cluster/services/storage_place.cpp',
    'cluster/services/outside_lists.cpp',
    'cluster/services/program_versions.cpp',
    'cluster/services/shard_allocator.cpp',
    'cluster/state/cluster_state.cpp',
    'cluster/state/copy_placement.cpp',
    'cluster/state/copy_table.cpp',
    'cluster/state/shard_table.cpp',
    'cluster/system_start.cpp',
  ],
  'replication': [
    'cluster/services/leave_watch.cpp',
    'cluster/services/member_answers.cpp',
    'replication/chosen_options.cpp',
    'replication/commit_linger.cpp',
    'replication/history.cpp',
    'replication/host_rules.cpp',
    'replication/notes.cpp',
    'replication/pace.cpp',
    'replication/page_lane.cpp',
    'replication/promotion.cpp',
    'replication/read_queue.cpp',
    'replication/replicated_type.cpp',
    'replication/replicated_type_entities.cpp',
    'replication/replicated_type_recovery.cpp',
    'replication/replicator.cpp',
    'replication/replicator_faults.cpp',
    'replication/replicator_promise.cpp',
    'replication/replicator_wrong_machine.cpp',
    'replication/set_rules.cpp',
    'replication/shard_journal.cpp',
    'replication/stepped_query.cpp',
    'replication/warm_up.cpp',
  ],
  'sharding': [
    'sharding/entity_ref_exactly_once.cpp',
    'sharding/entity_ref_ask_many.cpp',
    'sharding/sharded_placement.cpp',
    'sharding/sharded_remembered.cpp',
    'sharding/sharded_urgent.cpp',
    'sharding/shard.cpp',
    'sharding/shard_faults.cpp',
    'sharding/shard_peers.cpp',
    'sharding/shard_requests_faults.cpp',
    'sharding/shard_scenarios.cpp',
    'sharding/sharded_batches.cpp',
    'sharding/sharded_event_sourced.cpp',
    'sharding/sharded_failures.cpp',
    'sharding/sharded_hand_off.cpp',
    'sharding/sharded_real_stack.cpp',
    'sharding/sharded_updates.cpp',
    'sharding/sharded.cpp',
    'sharding/spawn_rules.cpp',
    'sharding/entity_ref_own_operators.cpp',
    'sharding/entity_places.cpp',
    'sharding/failed_entities.cpp',
    'sharding/sharded_mistakes.cpp',
    'sharding/storage/adopted_journal.cpp',
    'sharding/storage/journal_claims.cpp',
    'sharding/storage/journal_keeper.cpp',
    'sharding/storage/database_guard.cpp',
    'sharding/storage/naming_check.cpp',
    'sharding/storage/start_guard.cpp',
    'sharding/storage/deletion_gate.cpp',
    'sharding/storage/event_deleter.cpp',
    'sharding/storage/name_owners.cpp',
    'sharding/storage/offset_check.cpp',
    'sharding/storage/read_model.cpp',
    'sharding/storage/type_storage.cpp',
    'sharding/shard_entities.cpp',
    'sharding/projection.cpp',
    'sharding/projection_threads.cpp',
    'sharding/storage/shard_access_names.cpp',
  ],
  'clients': [
    'cluster/client.cpp',
    'cluster/client_faults.cpp',
    'cluster/clients/client_messages.cpp',
    'cluster/clients/client_session.cpp',
  ],
  'messages': [
    'persistence/messages/stored_trace.cpp',
    'sharding/wake/courier.cpp',
    'sharding/previous/call_content.cpp',
    'sharding/wake/sent_task.cpp',
    'sharding/wake/wake_list.cpp',
    'sharding/wake/wake_list_faults.cpp',
  ],
  'backlogs': [
    'persistence/messages/noted_attempt.cpp',
    'persistence/messages/work_orders.cpp',
    'persistence/messages/work_queue.cpp',
    'sharding/admission.cpp',
    'sharding/hand_off_backlogs.cpp',
    'sharding/late_asks.cpp',
    'sharding/type_limits.cpp',
    'simulation/backlogs.cpp',
  ],
  'entities': [
    'http/idempotency_key.cpp',
    'http/problems.cpp',
    'sharding/detail/compared_fields.cpp',
    'persistence/calls.cpp',
    'persistence/detail/entity_state.cpp',
    'persistence/detail/key_records.cpp',
    'persistence/detail/key_table.cpp',
    'observe/findings_history.cpp',
    'sharding/wake/wake_entries.cpp',
    'sharding/storage/paused_work.cpp',
    'persistence/messages/entity_waker.cpp',
    'persistence/entities/call_notes.cpp',
    'persistence/entities/call_queue.cpp',
    'persistence/entities/call_runner.cpp',
    'persistence/entities/tracked_call.cpp',
    'persistence/entities/outside_calls.cpp',
    'persistence/entities/loaded_code.cpp',
    'persistence/entities/snapshot_cache.cpp',
    'persistence/entities/snapshot_checks.cpp',
    'persistence/entities/unproven_states.cpp',
    'persistence/log/replay_turn.cpp',
    'sharding/walk/snapshot_walk.cpp',
    'sharding/walk/snapshot_walk_seeds.cpp',
    'sharding/walk/walk_position.cpp',
    'persistence/entities/call_runner_threads.cpp',
    'persistence/entity.cpp',
    'persistence/detail/entity_handlers.cpp',
    'persistence/detail/entity_handlers_ordinary.cpp',
    'persistence/detail/command_batch_lifetime.cpp',
    'persistence/messages/entity_view.cpp',
    'persistence/messages/data_orders.cpp',
    'archive/dump.cpp',
    'archive/import_routes.cpp',
    'archive/dump_lines.cpp',
    'runtime/scheduler/network_worker.cpp',
    'sharding/hosting.cpp',
    'sharding/shard_finishing.cpp',
    'sharding/awaited_parcel.cpp',
    'runtime/state/send_watch.cpp',
    'sharding/storage/type_projections_erasure.cpp',
    'sharding/walk/snapshot_walk_deployments.cpp',
    'persistence/entities/outside_calls_owners.cpp',
    'persistence/entities/state_copies.cpp',
    'sharding/detail/hosted_ask.cpp',
    'sharding/named_types.cpp',
    'sharding/wake/task_parcel.cpp',
    'simulation/disk.cpp',
    'sharding/send_order.cpp',
    'remote/twins.cpp',
    'sharding/type_settings.cpp',
    'sharding/type_settings_precedence.cpp',
    'sharding/crash_suspicion.cpp',
    'sharding/request_identity.cpp',
    'sharding/watching.cpp',
    'sharding/late_mail.cpp',
    'sharding/direct_requests.cpp',
    'sharding/direct_send.cpp',
    'runtime/messaging/borrowing.cpp',
    'cluster/node/default_data_dir.cpp',
    'cluster/membership/stopped_members.cpp',
    'persistence/detail/key_records_entity_refs.cpp',
    'persistence/detail/command_batch_tells.cpp',
    'persistence/detail/reply_slots.cpp',
    'persistence/entities/stored_names.cpp',
    'remote/dropped_fields.cpp',
    'remote/peer_names.cpp',
    'sharding/hosting_updates.cpp',
    'sharding/storage/rename_guard.cpp',
  ],
  'archive': [
    'archive/erasure.cpp',
    'archive/exporter.cpp',
    'archive/import_writer_times.cpp',
    'archive/importer.cpp',
    'archive/archive_reader.cpp',
    'archive/listing.cpp',
    'archive/merged_wakes.cpp',
    'archive/transfers.cpp',
    'archive/type_drop.cpp',
  ],
  'structures': [
    'ddata/barrier.cpp',
    'ddata/counter.cpp',
    'ddata/lock.cpp',
    'ddata/map.cpp',
    'ddata/queue.cpp',
  ],
  'ddata': [
    'ddata/client/client.cpp',
    'ddata/client/client_port.cpp',
    'ddata/client/listing.cpp',
    'ddata/client/open_reply.cpp',
    'ddata/conversion.cpp',
    'ddata/distributed.cpp',
    'ddata/distributed_storage.cpp',
    'ddata/distributed_linearizable.cpp',
    'ddata/queue_jobs.cpp',
    'ddata/shard/data_metrics.cpp',
    'ddata/shard/data_shard.cpp',
    'ddata/shard/data_shard_faults.cpp',
    'ddata/shard/feed.cpp',
    'ddata/shard/lifetimes.cpp',
    'ddata/shard/shard_log.cpp',
    'ddata/shard/shard_state.cpp',
    'ddata/shard/shard_state_subscribers.cpp',
    'ddata/topic.cpp',
    'ddata/topic_urgent.cpp',
  ],
  'workload': ['simulation/workload.cpp'],
  'consensus': [
    'consensus/raft_codec.cpp',
    'consensus/raft_core.cpp',
    'consensus/raft_core_faults.cpp',
    'consensus/raft_core_rules.cpp',
    'consensus/raft_core_scenarios.cpp',
    'consensus/raft_driver.cpp',
    'consensus/raft_driver_conformance.cpp',
    'consensus/request_window.cpp',
    'consensus/sqlite_storage.cpp',
    'consensus/sqlite_storage_crash.cpp',
    'consensus/store_log.cpp',
    'consensus/store_election.cpp',
    'consensus/voter_changes.cpp',
    'consensus/sqlite_storage_write_ahead_log.cpp',
  ],
  'engines': [
    'cluster/driver/store_engine.cpp',
  ],
  'simulation': [
    'simulation/cluster.cpp',
    'simulation/disk_log.cpp',
    'simulation/disk_streams.cpp',
    'simulation/entity_kit.cpp',
    'simulation/fabric.cpp',
    'simulation/faults.cpp',
    'simulation/journal_server.cpp',
    'simulation/node.cpp',
    'simulation/node_disk_image.cpp',
    'simulation/node_limits.cpp',
    'simulation/node_local_worker.cpp',
    'simulation/run.cpp',
    'simulation/transport.cpp',
    'simulation/world.cpp',
  ],
  'net': [
    'net/peer/endpoint.cpp',
    'net/peer/endpoint_limits.cpp',
    'net/peer/frame.cpp',
    'net/peer/handshake.cpp',
    'net/transport/blocking_thread.cpp',
    'net/transport/host_and_port.cpp',
    'net/transport/loop_ownership.cpp',
    'net/transport/event_loop.cpp',
    'net/peer/resend_buffer.cpp',
    'net/peer/ack_tracker.cpp',
    'net/transport/name_resolver.cpp',
    'net/transport/tcp.cpp',
    'net/transport/stranger_throttle.cpp',
    'net/transport/tcp_connect.cpp',
    'net/transport/tls.cpp',
    'net/transport/tls_context.cpp',
    'net/transport/tls_key_updates.cpp',
    'net/transport/tls_simulated.cpp',
    'net/transport/tls_trust.cpp',
    'net/transport/transport.cpp',
    'net/peer/channel.cpp',
  ],
  'journal': [
    'persistence/grouped_journal.cpp',
    'persistence/memory_journal.cpp',
    'persistence/opening_files.cpp',
    'persistence/checksum.cpp',
    'persistence/sqlite/chunk_cache.cpp',
    'persistence/sqlite/file_backup.cpp',
    'persistence/sqlite/file_check.cpp',
    'persistence/sqlite/file_contents.cpp',
    'persistence/sqlite/file_journal.cpp',
    'persistence/sqlite/file_lock.cpp',
    'persistence/sqlite/file_purge.cpp',
    'persistence/sqlite/file_replacement.cpp',
    'persistence/sqlite/log_buffer.cpp',
    'persistence/sqlite/node_storage.cpp',
    'persistence/sqlite/page_scrubber.cpp',
    'persistence/sqlite/plain_tables.cpp',
    'persistence/sqlite/read_errors.cpp',
    'persistence/sqlite/stream_file.cpp',
    'persistence/sqlite/stream_rows.cpp',
    'persistence/sqlite/stream_tables.cpp',
    'persistence/sqlite/database.cpp',
    'persistence/sqlite/sync_guard.cpp',
    'persistence/sqlite_backup.cpp',
    'persistence/sqlite_journal.cpp',
    'persistence/sqlite_journal_crash.cpp',
    'persistence/sqlite_journal_golden.cpp',
    'persistence/streams/memory_streams.cpp',
    'persistence/streams/stream_copy.cpp',
  ],
  'persistence': [
    'persistence/command_context.cpp',
    'persistence/command_context_failures.cpp',
    'persistence/detail/entity_snapshots.cpp',
    'persistence/detail/entity_snapshots_size.cpp',
    'persistence/detail/lost_fields_log.cpp',
    'persistence/detail/projection_reader.cpp',
    'persistence/detail/unreadable_snapshot.cpp',
    'persistence/effect.cpp',
    'persistence/event_sourcing.cpp',
    'persistence/event_sourcing_batches.cpp',
    'persistence/event_sourcing_older.cpp',
    'persistence/event_sourcing_replies.cpp',
    'persistence/event_sourcing_snapshots.cpp',
    'persistence/event_sourcing_spelling.cpp',
    'persistence/event_sourcing_state_schema.cpp',
    'persistence/event_sourcing_waiting.cpp',
    'persistence/commit_times.cpp',
    'persistence/projection.cpp',
  ],
  'wire': [
    'wire/bytes.cpp',
    'wire/guesses.cpp',
    'wire/codec.cpp',
    'wire/codec_evolution.cpp',
    'wire/codec_golden.cpp',
    'wire/codec_shared.cpp',
    'wire/field_plan.cpp',
    'wire/field_plan_random.cpp',
    'wire/hash_tables.cpp',
    'wire/description.cpp',
    'wire/detail/cereal_functions.cpp',
    'wire/detail/whole_value.cpp',
    'wire/detail/aggregate_flaws.cpp',
    'wire/detail/adapted_fields.cpp',
    'wire/detail/unlisted_fields.cpp',
    'wire/std_types.cpp',
    'wire/detail/class_versions.cpp',
    'wire/detail/object_tracker.cpp',
    'wire/detail/polymorphic.cpp',
    'wire/detail/special_values.cpp',
    'wire/probing.cpp',
    'wire/json.cpp',
    'wire/json_reader.cpp',
    'wire/label_marks.cpp',
    'wire/names_plan.cpp',
    'wire/lock_json.cpp',
    'wire/lock_names.cpp',
    'wire/detail/enum_functions.cpp',
    'wire/enum_bytes.cpp',
    'wire/lock_traits.cpp',
    'wire/maker.cpp',
    'wire/schema.cpp',
    'wire/schema_lock.cpp',
    'wire/schema_lock_checks.cpp',
    'wire/serializable.cpp',
    'wire/spelling.cpp',
    'wire/times.cpp',
  ],
}

# With a server of its own, on a socket.
postgres_tools = find_program(
  'pg_ctl',
  dirs: run_command('sh', '-c', 'ls -d /usr/lib/postgresql/*/bin 2>/dev/null || true', check: false)
    .stdout().split(),
  required: false,
)
if libpq.found() and postgres_tools.found()
  unit_tests += {
    'postgres': [
      'persistence/postgres/layout.cpp',
      'persistence/postgres/lookups.cpp',
      'persistence/postgres/position_reader.cpp',
      'persistence/postgres/prepared_statements.cpp',
      'persistence/postgres/server_limits.cpp',
      'persistence/postgres/session.cpp',
      'persistence/postgres/session_poolers.cpp',
      'persistence/postgres/session_standbys.cpp',
      'persistence/postgres/write_batch.cpp',
      'persistence/postgres_journal.cpp',
    ],
  }
endif
etcd = find_program('etcd', required: false)
has_stores = libpq.found() and postgres_tools.found() and etcd.found()
if has_stores
  unit_tests += {
    'stores': [
      'cluster/services/storage_opening.cpp',
      'consensus/etcd/endpoint_list.cpp',
      'consensus/etcd/etcd_store.cpp',
      'consensus/postgres/postgres_store.cpp',
    ],
  }
endif

postgres_args = postgres_tools.found() ? [
  '-DCASTY_POSTGRES_BIN="@0@"'.format(fs.parent(postgres_tools.full_path())),
] : []

source_path = static_library(
  'source_path',
  'support/source_path.cpp',
  cpp_args: '-DCASTY_SOURCE_ROOT="@0@"'.format(meson.project_source_root()),
  include_directories: include_directories('.'),
)
doctest_main = static_library(
  'doctest_main',
  'support/main.cpp',
  link_with: source_path,
  dependencies: doctest,
)
cluster_suites = [
  'cluster', 'consensus', 'membership', 'net', 'observe', 'remote', 'replication', 'sharding',
  'archive', 'clients', 'engines', 'messages', 'simulation', 'sources', 'stores', 'workload',
  'backlogs', 'entities',
]
# Support that several programs share is compiled once. Each entry is one unit.
support = {}
foreach name, listed : {
  'cluster': [
    'support/real_stack_program.cpp',
    'support/replicated_program.cpp',
    'support/simulated_members.cpp',
  ],
  'data': ['support/data_program.cpp'],
  'clients': ['support/clients_program.cpp', 'support/clients_scenarios.cpp'],
  'messages': [
    'support/messages_faults.cpp',
    'support/messages_journals.cpp',
    'support/messages_program.cpp',
    'support/messages_races.cpp',
  ],
  'backlogs': [
    'support/admission_scenarios.cpp',
    'support/backlog_bad_day.cpp',
    'support/backlog_program.cpp',
    'support/backlog_scenarios.cpp',
    'support/limit_scenarios.cpp',
  ],
  'entities': [
    'support/accepted_work.cpp',
    'support/call_days.cpp',
    'support/call_days_threads.cpp',
    'support/call_model.cpp',
    'support/call_world.cpp',
    'support/direct_asks.cpp',
    'support/till_audit.cpp',
    'support/till_program.cpp',
  ],
  'workload': [
    'support/workload_checks.cpp',
    'support/workload_load.cpp',
    'support/workload_program.cpp',
    'support/workload_run.cpp',
  ],
}
  sources = listed
  if unity_build
    sources = custom_target(
      name + '_support.cc',
      output: [name + '_support.cc'] + (edited_apart ? [name + '_support_edited.cc'] : []),
      command: [unity, '--into', '@OUTDIR@', name + '_support', meson.current_source_dir(), listed],
      depend_files: edited_apart ? files(listed) : [],
    )
  endif
  support += {
    name: static_library(
      name + '_support',
      sources,
      cpp_args: test_args,
      include_directories: [public, private, include_directories('.')],
      link_with: [
        support.get('cluster', []),
        name == 'clients' ? support['data'] : [],
        name == 'workload' ? support['entities'] : [],
      ],
      dependencies: [public_dependencies, doctest, precompiled['cluster']],
      override_options: simulation_level,
      pic: false,
    ),
  }
endforeach
suite_support = {
  'clients': support['clients'], 'ddata': support['data'],
  'messages': [support['messages'], support['entities']],
  'workload': support['workload'], 'backlogs': support['backlogs'],
  'entities': support['entities'],
}
# These tests cannot be in a namespace of tools/unity.py: they specialize templates, replace
# functions of the C library, depend on the full names of their types, or repeat a name of support/.
compiled_alone = [
  'persistence/entities/state_copies.cpp',
  'persistence/detail/entity_handlers_ordinary.cpp',
  'archive/dump_lines.cpp',
  'ddata/topic.cpp',
  'examples/on_test_system.cpp',
  'meta/type_name.cpp',
  'remote/twins.cpp',
  'remote/dropped_fields.cpp',
  'remote/peer_names.cpp',
  'sharding/hosting_updates.cpp',
  'persistence/entities/stored_names.cpp',
  'persistence/detail/lost_fields_log.cpp',
  'persistence/entities/snapshot_cache.cpp',
  'persistence/event_sourcing.cpp',
  'persistence/event_sourcing_older.cpp',
  'persistence/event_sourcing_state_schema.cpp',
  'persistence/sqlite_journal_golden.cpp',
  'remote/node.cpp',
  'remote/node_golden.cpp',
  'remote/node_schemas.cpp',
  'runtime/memory.cpp',
  'sharding/entity_ref_own_operators.cpp',
  'sharding/projection.cpp',
  'sharding/shard_requests_faults.cpp',
  'sharding/sharded_updates.cpp',
  'sharding/wake/courier.cpp',
  'sources/reader.cpp',
  'sources/sink.cpp',
  'wire/codec.cpp',
  'wire/codec_evolution.cpp',
  'wire/codec_golden.cpp',
  'wire/description.cpp',
  'wire/detail/aggregate_flaws.cpp',
  'wire/detail/adapted_fields.cpp',
  'wire/detail/unlisted_fields.cpp',
  'wire/std_types.cpp',
  'wire/detail/reply_member.cpp',
  'remote/detail/reachability.cpp',
  'wire/detail/cereal_functions.cpp',
  'wire/detail/class_versions.cpp',
  'wire/detail/enum_functions.cpp',
  'wire/detail/polymorphic.cpp',
  'wire/detail/special_values.cpp',
  'wire/enum_bytes.cpp',
  'wire/field_plan.cpp',
  'wire/guesses.cpp',
  'wire/json.cpp',
  'wire/lock_json.cpp',
  'wire/lock_names.cpp',
  'wire/lock_traits.cpp',
  'wire/maker.cpp',
  'wire/schema.cpp',
  'wire/schema_lock_checks.cpp',
  'wire/times.cpp',
]
# The suite `first` is the cross-section that `tools/test` runs without arguments. Each of its tests
# also belongs to another suite, and none needs root or a database server.
first_programs = [
  'meta', 'core', 'config', 'wire', 'runtime', 'journal', 'persistence', 'testkit', 'entities',
  'structures',
]
fixed_seed = {'RC_PARAMS': 'seed=1'}  # RapidCheck would draw a new one in each run
foreach name, listed : unit_tests
  suite = name == 'structures' ? 'ddata' : name
  sources = []
  together = []
  foreach source : listed
    if unity_build and source not in compiled_alone
      together += source
    else
      sources += source
    endif
  endforeach
  if together.length() > 0
    arguments = ['--isolate', name, meson.current_source_dir(), together]
    sources += custom_target(
      name + '_units',
      output: run_command(unity, arguments, check: true).stdout().split(),
      command: [unity, '--into', '@OUTDIR@', arguments],
      depend_files: files(together),
    )
  endif
  is_simulation = suite in [
    'archive', 'consensus', 'ddata', 'engines', 'membership', 'messages', 'replication', 'sharding',
    'clients', 'workload', 'backlogs', 'entities',
  ]
  program = executable(
    'test_' + name,
    sources,
    cpp_args: [
      test_args,
      suite in ['postgres', 'stores'] ? postgres_args : [],
      suite == 'core' ? '-Wno-psabi' : [],  # g++ has a note for each over-aligned parameter
    ],
    include_directories: [private, include_directories('.')],
    link_with: [
      doctest_main, suite_support.get(suite, suite in cluster_suites ? support['cluster'] : []),
    ],
    dependencies: [
      suite in cluster_suites ? casty_cluster_dep : casty_core_dep,
      suite in ['archive', 'clients', 'ddata', 'messages', 'replication', 'workload'] ? casty_ddata_dep : [],
      doctest,
      rapidcheck,
      precompiled[is_simulation ? 'cluster' : 'unoptimized'],
      suite == 'entities' ? casty_http_dep : [],
      suite in ['journal', 'consensus'] ? sqlite : [],
      suite == 'net' ? [libcrypto, libssl] : [],
    ],
    override_options: is_simulation ? simulation_level : unoptimized,
  )
  # A test of the suite seeds runs the same program with all its seeds.
  has_more_seeds = is_simulation and is_optimized and not sanitized
  if has_more_seeds
    test(name + ' with all seeds', program, suite: 'seeds', timeout: 1800)
  endif
  test(
    name,
    program,
    env: fixed_seed + (has_more_seeds ? {'CASTY_QUICK_SEEDS': 'yes'} : {}),
    suite: name in first_programs ? [suite, 'first'] : suite,
    priority: is_simulation or suite == 'postgres' ? 1 : 0,  # the longest tests start first
    timeout: is_simulation or suite == 'postgres' ? 600 : 300,
  )
endforeach

subdir('planted_bugs')

# tools/test --with libcxx preloads it.
shared_module('small_stacks', 'support/small_stacks.cpp', dependencies: threads, build_by_default: false)

# `std::expected` needs C++23. Meson 1.0 has no such `cpp_std`, so the flag is passed directly.
if cpp.has_header_symbol('expected', 'std::unexpect', args: '-std=c++2b')
  test(
    'std_types with C++23',
    executable(
      'test_std_types_cpp23',
      'wire/std_types.cpp',
      cpp_args: [test_args, '-std=c++2b'],
      link_with: doctest_main,
      dependencies: [casty_core_dep, doctest],
      override_options: unoptimized + ['cpp_std=none'],
    ),
    suite: 'wire',
  )
endif

# Two processes of two builds, which differ in the schema of a message.
two_schemas = []
foreach build, define : {'two_schemas': [], 'two_schemas_later': ['-DCASTY_LATER_BUILD']}
  two_schemas += executable(
    build,
    'remote/two_schemas.cpp',
    cpp_args: casty_warnings + define,
    dependencies: [casty_cluster_dep, precompiled['unoptimized']],
    override_options: unoptimized,
  )
endforeach
test(
  'two_schemas',
  python,
  args: [files('remote/two_schemas.py'), two_schemas],
  suite: 'remote',
  timeout: 120,
)

# The program `casty`, on real nodes.
admin_node = executable(
  'admin_node',
  'cluster/admin/admin_node.cpp',
  cpp_args: [casty_warnings, libpq.found() ? '-DCASTY_HAS_POSTGRES' : []],
  include_directories: private,
  dependencies: [casty_cluster_dep, precompiled['unoptimized']],
  override_options: unoptimized,
)
test(
  'casty_cli',
  python,
  args: [files('cluster/casty_cli.py'), casty_tool, admin_node],
  suite: 'cluster',
  timeout: 300,
)

test(
  'copies_cli',
  python,
  args: [
    files('cluster/copies_cli.py'),
    casty_tool,
    executable(
      'copy_admin_node',
      'cluster/admin/copy_admin_node.cpp',
      cpp_args: casty_warnings,
      include_directories: [private, include_directories('.')],
      dependencies: [casty_cluster_dep, precompiled['unoptimized']],
      override_options: unoptimized,
    ),
  ],
  suite: 'cluster',
  timeout: 300,
)

# Observers of real programs. The suite monitoring needs Chromium and Prometheus.
observer_program = executable(
  'observer_program',
  'observe/observer_program.cpp',
  cpp_args: casty_warnings,
  include_directories: [private, include_directories('.')],
  dependencies: [casty_ddata_dep, precompiled['unoptimized']],
  override_options: unoptimized,
)
test(
  'observe_cli',
  python,
  args: [files('observe/observe_cli.py'), casty_tool, observer_program],
  suite: 'observe',
  priority: 1,  # it mostly waits
  timeout: 600,
)
gateway_node = executable(
  'gateway_node',
  'http/gateway_node.cpp',
  cpp_args: casty_warnings,
  include_directories: include_directories('.'),
  dependencies: [casty_http_dep, precompiled['unoptimized']],
  override_options: unoptimized,
)
foreach part, suite : {
  'Requests': ['http', 'first'],
  'Limits': 'http',
  'Showing': 'http',
  'Kills': sanitized ? 'processes' : ['http', 'first'],
}
  test(
    'gateway ' + part,
    python,
    args: [
      files('http/gateway_cli.py'),
      casty_tool,
      gateway_node,
      libpq.found() and postgres_tools.found() ? fs.parent(postgres_tools.full_path()) : '',
      part,
    ],
    env: sanitized ? {'CASTY_SANITIZED': 'yes'} : {},
    suite: suite,
    priority: 1,  # it mostly waits
    timeout: 600,
  )
endforeach
test('gateway routes', python, args: [files('http/routes_cli.py'), gateway_node], suite: 'http', timeout: 600)
json_schema_node = executable(
  'json_schema_node',
  'http/json_schema_node.cpp',
  cpp_args: casty_warnings,
  include_directories: include_directories('.'),
  dependencies: [casty_http_dep, precompiled['unoptimized']],
  override_options: unoptimized,
)
foreach part, setup : {'Usual': [gateway_node, 'http'], 'Unusual': [json_schema_node, 'processes']}
  test(
    'json_agreement ' + part,
    find_program('/usr/bin/python3', 'python3'),  # Debian installs jsonschema for its own Python
    args: [files('http/json_agreement.py'), setup[0], part],
    env: sanitized ? {'CASTY_SANITIZED': 'yes'} : {},
    suite: setup[1],
    timeout: 300,
  )
endforeach
test(
  'http_server',
  python,
  args: [files('http/server_cli.py'), gateway_node],
  env: sanitized ? {'CASTY_SANITIZED': 'yes'} : {},
  suite: 'processes',
  timeout: 600,
)
foreach part : ['OneNode', 'Failures']
  test(
    'event_streams ' + part,
    python,
    args: [files('http/event_streams_cli.py'), casty_tool, gateway_node, part],
    suite: 'processes',
    timeout: 600,
  )
endforeach
test('gateway keys', python, args: [files('http/idempotency_key_cli.py'), gateway_node], suite: 'processes', timeout: 600)
caller_node = executable(
  'caller_node',
  'http/caller_node.cpp',
  cpp_args: casty_warnings,
  dependencies: [casty_http_dep, precompiled['unoptimized']],
  override_options: unoptimized,
)
test('gateway callers', python, args: [files('http/callers_cli.py'), casty_tool, caller_node], suite: 'http', timeout: 600)
test('gateway backups', python, args: [files('http/route_backups_cli.py'), casty_tool, gateway_node], suite: 'http', timeout: 600)
test('gateway names', python, args: [files('http/named_schemas_cli.py'), json_schema_node], suite: 'processes', timeout: 600)
test('typed_client', python, args: [files('http/typed_client.py'), gateway_node], suite: 'openapi', timeout: 600)
if not sanitized
  test('alerts', python, args: files('observe/alerts.py'), suite: 'monitoring', timeout: 300)
  test(
    'monitoring',
    find_program('/usr/bin/python3', 'python3'),  # Debian installs Selenium for its own Python
    args: [files('observe/monitoring.py'), casty_tool, observer_program],
    suite: 'monitoring',
    timeout: 900,
  )
endif

test(
  'first_process',
  executable(
    'first_process',
    'runtime/system/signal_wait_first_process.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_core_dep,
    override_options: unoptimized,
  ),
  suite: 'processes',
)

# Sanitizers would distort the times.
if not sanitized
  test(
    'three_processes',
    python,
    args: [files('cluster/three_processes.py'), casty_tool, admin_node],
    suite: 'processes',
    is_parallel: false,
    timeout: 120,
  )
endif

if libpq.found() and postgres_tools.found()
  test(
    'erasure_files',
    python,
    args: [
      files('archive/erasure_files.py'),
      casty_tool,
      executable(
        'erasure_node',
        'archive/erasure_node.cpp',
        cpp_args: casty_warnings,
        dependencies: casty_cluster_dep,
        override_options: unoptimized,
      ),
      fs.parent(postgres_tools.full_path()),
    ],
    suite: 'slow',
    timeout: 900,
  )
endif

# Replicated entities in SQLite files. Sanitizers are too slow for the profile fast.
if not sanitized
  test(
    'journal_files',
    python,
    args: [
      files('replication/journal_files.py'),
      casty_tool,
      executable(
        'replicator_node',
        'replication/replicator_node.cpp',
        cpp_args: casty_warnings,
        dependencies: casty_cluster_dep,
        override_options: unoptimized,
      ),
    ],
    suite: 'processes',
    is_parallel: false,
    timeout: 600,
  )
  test(
    'failing_disks',
    python,
    args: [
      files('persistence/sqlite/node_storage_processes.py'),
      executable(
        'node_storage_node',
        'persistence/sqlite/node_storage_node.cpp',
        cpp_args: casty_warnings,
        dependencies: casty_cluster_dep,
        override_options: unoptimized,
      ),
      shared_module(
        'lossy_disk',
        'support/lossy_disk.cpp',
        cpp_args: [casty_warnings, '-U_FILE_OFFSET_BITS'],  # it defines both names of each call
        dependencies: cpp.find_library('dl', required: false),
      ),
    ],
    suite: 'processes',
    is_parallel: false,
    timeout: 900,
  )
endif

if not sanitized
  dump_cli = [
    files('archive/dump_cli.py'),
    casty_tool,
    executable(
      'dump_node',
      'archive/dump_node.cpp',
      cpp_args: casty_warnings,
      dependencies: casty_http_dep,
      override_options: unoptimized,
    ),
  ]
  test('dump_cli', python, args: [dump_cli, '20000'], suite: 'processes', timeout: 900)
  if libpq.found() and postgres_tools.found()
    test(
      'dump_cli postgres',
      python,
      args: [
        files('support/postgres_server.py'), fs.parent(postgres_tools.full_path()),
        python.full_path(), dump_cli, '3000',
      ],
      suite: 'processes',
      timeout: 900,
    )
  endif
  test(
    'outside_calls_processes',
    python,
    args: [
      files('persistence/entities/call_runner_processes.py'),
      casty_tool,
      executable(
        'call_runner_node',
        'persistence/entities/call_runner_node.cpp',
        cpp_args: casty_warnings,
        dependencies: casty_http_dep,
        override_options: unoptimized,
      ),
    ],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 600,
  )
  locked_releases = []
  foreach number : ['1', '2']
    locked_releases += executable(
      'schema_lock_node_' + number,
      'wire/schema_lock_node.cpp',
      cpp_args: [casty_warnings, '-DCASTY_TESTED_RELEASE=' + number],
      include_directories: include_directories('.'),
      dependencies: [casty_http_dep, casty_ddata_dep],
      override_options: unoptimized,
    )
  endforeach
  test(
    'table_of_changes',
    python,
    args: [files('wire/schema_lock_processes.py'), casty_tool, locked_releases],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 600,
  )
  test(
    'crashing_reminder',
    python,
    args: [
      files('persistence/messages/noted_attempt_processes.py'),
      casty_tool,
      executable(
        'noted_attempt_node',
        'persistence/messages/noted_attempt_node.cpp',
        cpp_args: casty_warnings,
        dependencies: casty_cluster_dep,
        override_options: unoptimized,
      ),
    ],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 300,
  )
endif

# An HTTP service in three builds.
if not sanitized
  updates_options = {
    'include_directories': include_directories('.'),
    'dependencies': casty_cluster_dep,
    'override_options': unoptimized,
  }
  updates_node = static_library(
    'updates_node',
    'support/updates_node.cpp',
    cpp_args: casty_warnings,
    kwargs: updates_options,
  )
  updates_builds = []
  foreach build : ['0', '1', '2']
    updates_builds += executable(
      'updates_node_' + build,
      'support/updates_bank.cpp',
      cpp_args: [casty_warnings, '-DCASTY_BUILD=' + build],
      link_whole: updates_node,
      kwargs: updates_options,
    )
  endforeach
  test(
    'sharded_updates',
    python,
    args: [files('sharding/sharded_updates.py'), casty_tool, updates_builds],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 900,
  )
endif

if not sanitized
  has_postgres = libpq.found() and postgres_tools.found()
  client_node = executable(
    'client_node',
    'cluster/node/client_host_node.cpp',
    cpp_args: casty_warnings,
    include_directories: private,
    dependencies: [casty_ddata_dep, casty_observe_dep],
    override_options: unoptimized,
  )
  foreach part : ['Operating', 'Failures', 'Leaks']
    test(
      'client_processes ' + part,
      python,
      args: [files('cluster/client_processes.py'), casty_tool, client_node, part],
      suite: 'processes',
      priority: 1,  # it mostly waits
      timeout: 900,
    )
  endforeach
  test(
    'data_processes',
    python,
    args: [
      files('ddata/data_processes.py'),
      casty_tool,
      executable(
        'data_node',
        'ddata/shard/data_shard_node.cpp',
        cpp_args: [casty_warnings, jthread_args, libpq.found() ? '-DCASTY_HAS_POSTGRES' : []],
        dependencies: casty_ddata_dep,
        override_options: unoptimized,
      ),
      has_postgres ? fs.parent(postgres_tools.full_path()) : '',
    ],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 900,
  )
  test(
    'job_processes',
    python,
    args: [
      files('ddata/job_processes.py'),
      casty_tool,
      executable(
        'queue_node',
        'ddata/queue_node.cpp',
        cpp_args: [casty_warnings, jthread_args],
        dependencies: casty_ddata_dep,
        override_options: unoptimized,
      ),
    ],
    suite: 'processes',
    is_parallel: false,
    timeout: 900,
  )
endif

if not sanitized and has_postgres and is_variable('shop_client')
  test(
    'shop_payments',
    python,
    args: [
      files('examples/shop_payments.py'),
      shop_example,
      shop_client,
      fs.parent(postgres_tools.full_path()),
    ],
    suite: 'processes',
    timeout: 900,
  )
endif

if not sanitized and is_variable('shop_example')
  # Debian installs Selenium and Requests for its own Python.
  system_python = find_program('/usr/bin/python3', 'python3')
  echo_node = executable(
    'echo_node',
    'http/gateway_echo_node.cpp',
    cpp_args: casty_warnings,
    dependencies: [casty_http_dep, precompiled['unoptimized']],
    override_options: unoptimized,
    build_by_default: false,
  )
  foreach script, programs : {
    'http/behind_nginx.py': [shop_example],
    'http/real_clients.py': [echo_node],
    'http/shop_page.py': [shop_example, casty_tool],
  }
    test(fs.stem(script), system_python, args: [files(script), programs], suite: 'web', timeout: 600)
  endforeach
endif

# Real processes on network namespaces.
if libpq.found() and postgres_tools.found()
  test(
    'five_hosts',
    python,
    args: [
      files('cluster/five_hosts.py'), casty_tool, admin_node, fs.parent(postgres_tools.full_path()),
    ],
    suite: 'processes',
    priority: 1,  # it mostly waits, so other tests can run meanwhile
    timeout: 600,
  )
endif

if has_stores and not sanitized
  foreach engine : ['Postgres', 'Etcd']
    test(
      'store_processes ' + engine,
      python,
      args: [
        files('cluster/store_processes.py'),
        casty_tool,
        admin_node,
        fs.parent(postgres_tools.full_path()),
        engine,
      ],
      suite: 'processes',
      priority: 1,  # it mostly waits
      timeout: 600,
    )
  endforeach
endif

test(
  'half_open',
  python,
  args: [
    files('remote/half_open.py'),
    executable(
      'half_open',
      'remote/half_open.cpp',
      cpp_args: casty_warnings,
      dependencies: casty_cluster_dep,
      override_options: unoptimized,
    ),
  ],
  suite: 'processes',
  timeout: 300,
)

test(
  'soak',
  executable(
    'test_soak',
    'runtime/soak.cpp',
    cpp_args: test_args,
    link_with: doctest_main,
    dependencies: [casty_core_dep, doctest],
  ),
  suite: 'slow',
  timeout: 120,
)
# Large clusters. With sanitizers they would need too long.
if libcrypto.found() and libssl.found() and not sanitized
  test(
    'many_members',
    executable(
      'test_many_members',
      'cluster/members_many.cpp',
      'cluster/membership/membership_traffic.cpp',
      'sharding/sharded_limits.cpp',
      'sharding/sharded_many.cpp',
      cpp_args: casty_warnings + '-DCASTY_MANY_MEMBERS',
      include_directories: [private, include_directories('.')],
      link_with: [doctest_main, support['cluster']],
      dependencies: [casty_cluster_dep, doctest],
    ),
    suite: 'slow',
    is_parallel: false,  # 100 nodes need both cores
    timeout: 900,
  )
  test(
    'attacks',
    executable(
      'test_attacks',
      'remote/node_attacks.cpp',
      cpp_args: casty_warnings,
      include_directories: [private, include_directories('.')],
      link_with: doctest_main,
      dependencies: [casty_cluster_dep, doctest],
    ),
    suite: 'slow',
    is_parallel: false,
    timeout: 400,
  )
endif
if get_option('examples').allowed()
  if postgres_tools.found()
    foreach program, example : postgres_examples
      test(
        program.split('.')[0],
        python,
        args: [
          files('support/postgres_server.py'),
          fs.parent(postgres_tools.full_path()),
          python.full_path(),
          files('support/check_output.py', '../examples' / program),
          example.full_path(),
        ],
        depends: example,
        suite: 'example',
        timeout: 120,
      )
    endforeach
  endif
  subdir('ledger')
endif

# With clang's libFuzzer. Only `tools/test --with asan fuzz` instruments the libraries for it.
if cpp.get_id() == 'clang' and get_option('b_sanitize').contains('address') and libssl.found()
  # Programs that create nodes for each input are slow. They begin with long inputs, but not very long
  # ones, and check for leaks only at the end.
  slow_inputs = ['-max_len=512', '-len_control=0', '-detect_leaks=0']
  foreach program, arguments : {
    'wire/codec_fuzz.cpp': [],
    'wire/field_plan_fuzz.cpp': [],
    'wire/json_fuzz.cpp': ['-max_len=256', '-len_control=0'],
    'persistence/sqlite/stream_rows_fuzz.cpp': [],
    'testkit/faulty_disk_fuzz.cpp': [],
    'consensus/raft_codec_fuzz.cpp': [],
    'consensus/raft_core_fuzz.cpp': ['-max_total_time=30'],
    'cluster/membership/membership_fuzz.cpp': [],
    'ddata/client/client_subscriptions_fuzz.cpp': slow_inputs,
    'ddata/shard/shard_state_fuzz.cpp': [],
    'sources/source_fuzz.cpp': slow_inputs,
    'remote/node_inbound_fuzz.cpp': slow_inputs,
    'net/peer/endpoint_fuzz.cpp': slow_inputs,
    'net/peer/handshake_fuzz.cpp': [],
    'net/transport/tls_stream_fuzz.cpp': slow_inputs,
  }
    name = fs.stem(program)
    test(
      name,
      executable(
        'fuzz_' + name,
        program,
        cpp_args: casty_warnings,
        link_args: '-fsanitize=fuzzer',
        link_with: source_path,
        include_directories: [private, include_directories('.')],
        dependencies: program.startswith('ddata/') ? casty_ddata_dep : casty_cluster_dep,
      ),
      args: ['-max_total_time=15', '-max_len=4096', '-rss_limit_mb=1024', arguments],
      suite: 'fuzz',
      timeout: 120,
    )
  endforeach
endif

subdir('releases')

if sanitized
  subdir_done()
endif

# After a change of layouts that is meant: `meson compile schema_lock`.
locks = {
  'wire/schema.lock': [
    'support/locked_types.hpp', 'locked::Events,locked::Others',
  ],
  'sharding/messages.lock': [
    'support/locked_messages.hpp', 'locked::SentMessages',
  ],
  'ledger/journal/schema.lock': [
    '../examples/ledger/journal/events.hpp', 'ledger::AccountEvents,ledger::InputEvents',
  ],
}
lock_targets = []
foreach lock, types : locks
  writer = executable(
    'write_' + lock.underscorify(),
    'support/write_schema_lock.cpp',
    cpp_args: [
      '-DCASTY_LOCKED_HEADER="@0@"'.format(types[0]),
      '-DCASTY_LOCKED_PROTOCOLS=@0@'.format(types[1]),
    ],
    include_directories: [private, include_directories('.', '../examples')],
    dependencies: casty_core_dep,
    override_options: unoptimized,
  )
  lock_targets += run_target(
    'schema_lock_' + lock.underscorify(),
    command: [writer, meson.current_source_dir() / lock],
  )
  test(
    'writes ' + lock,
    find_program('sh'),
    args: ['-c', '"$0" "$1" && cmp "$1" "$2"', writer, lock.underscorify(), files(lock)],
    suite: 'slow',
  )
endforeach
alias_target('schema_lock', lock_targets)

# Each public header compiles alone, and twice.
header_checks = []
foreach header : public_headers
  header_checks += configure_file(
    input: 'support/self_contained.cpp.in',
    output: header.underscorify() + '.cpp',
    configuration: {'HEADER': header},
  )
endforeach
headers_lib = static_library(
  'self_contained',
  header_checks,
  cpp_args: [casty_warnings, '-Wshadow'],  # users may compile with it
  dependencies: casty_core_dep,
  override_options: unoptimized,
)

# Users may have functions of any name beside their types: compiled, not run.
greedy_names = []
if libcrypto.found() and libssl.found()
  header_files = []
  foreach header : public_headers
    header_files += files('../include' / header)
  endforeach
  greedy_names = static_library(
    'greedy_names',
    'support/greedy_names.cpp',
    custom_target(
      'greedy_names_header',
      input: 'support/greedy_names.py',
      output: '@BASENAME@.hpp',
      command: [python, '@INPUT@', '@OUTPUT@', header_files],
    ),
    cpp_args: casty_warnings,
    dependencies: casty_cluster_dep,
    override_options: unoptimized,
  )
endif

test(
  'headers',
  python,
  args: [files('support/headers.py'), headers_lib, header_checks],
  depends: greedy_names,
  suite: 'headers',
)

# The headers that every program includes stay fast to compile.
test(
  'includes',
  python,
  args: [files('support/includes.py', '../include/casty/actor.hpp'), cpp.cmd_array(),
    '-std=c++20', '-D_LIBCPP_REMOVE_TRANSITIVE_INCLUDES', '-I' + meson.project_source_root() / 'include'],
  suite: 'headers',
)

subdir('compile_fail')
subdir('generated')
subdir('install')

test(
  'tidy',
  python,
  args: [files('support/tidy.py'), meson.project_source_root()],
  depends: source_path,  # without any target, `meson test` builds all
  suite: 'tidy',
  timeout: 180,
)
test(
  'casty-cert',
  python,
  args: [files('support/casty_cert_test.py', '../tools/casty-cert')],
  suite: 'net',
)
test('unity', python, args: files('support/unity_test.py'), depends: source_path, suite: 'tidy')
test('tidy refuses bad trees', python, args: files('support/tidy_test.py'), suite: 'tidy', timeout: 180)
test('lists of the manual', python, args: [files('../tools/site/lists.py'), '--check'], depends: source_path, suite: 'tidy', timeout: 180)
test('lists refuses unreadable code', python, args: files('site/lists_test.py'), suite: 'tidy', timeout: 180)
test('must_not_compile refuses bad programs', python, args: [files('support/must_not_compile_test.py'), cpp.cmd_array()], suite: 'tidy')
test('readme', python, args: [files('support/readme.py'), meson.project_source_root(), cpp.cmd_array()], suite: 'tidy')
