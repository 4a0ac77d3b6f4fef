postgres_sources = []
if libpq.found()
  postgres_sources += [
    'persistence/postgres/connection.cpp',
    'persistence/postgres/connector.cpp',
    'persistence/postgres/exclusive_lock.cpp',
    'persistence/postgres/layout.cpp',
    'persistence/postgres/lookups.cpp',
    'persistence/postgres/position_reader.cpp',
    'persistence/postgres/server_limits.cpp',
    'persistence/postgres/session.cpp',
    'persistence/postgres/sql_text.cpp',
    'persistence/postgres/store.cpp',
    'persistence/postgres/type_table.cpp',
    'persistence/postgres/wait_limit.cpp',
    'persistence/postgres/write_batch.cpp',
    'persistence/postgres_journal.cpp',
  ]
  # The library runs the same script as an administrator.
  configure_file(
    input: 'persistence/postgres/journal_sql.hpp.in',
    output: '@BASENAME@',
    configuration: {'SQL': import('fs').read('persistence/postgres/journal.sql')},
  )
  install_data('persistence/postgres/journal.sql', install_dir: get_option('datadir') / 'casty')
endif
core_sources = postgres_sources + [
  'config/deprecated.cpp',
  'config/dump.cpp',
  'config/foreign_syntax.cpp',
  'config/load.cpp',
  'config/name_pattern.cpp',
  'config/problems.cpp',
  'config/secret_file.cpp',
  'config/settings.cpp',
  'config/shared_configuration.cpp',
  'config/toml_depth.cpp',
  'config/unknown_key.cpp',
  'core/behavior.cpp',
  'core/check.cpp',
  'core/error.cpp',
  'core/field_numbers.cpp',
  'core/fork_locks.cpp',
  'core/detail/interceptor.cpp',
  'core/ref_tables.cpp',
  'core/version.cpp',
  'persistence/detail/command_batch.cpp',
  'persistence/detail/entity.cpp',
  'persistence/detail/entity_base.cpp',
  'persistence/detail/entity_base_streams.cpp',
  'persistence/detail/entity_base_versions.cpp',
  'persistence/detail/event_spelling.cpp',
  'persistence/journal.cpp',
  'persistence/detail/journal_client.cpp',
  'persistence/detail/request_records.cpp',
  'persistence/detail/spare_records.cpp',
  'persistence/detail/unreadable_snapshot.cpp',
  'persistence/memory_journal.cpp',
  'persistence/messages/command_draft.cpp',
  'persistence/messages/entity_calls.cpp',
  'persistence/messages/entity_messages.cpp',
  'persistence/messages/message_format.cpp',
  'persistence/messages/message_records.cpp',
  'persistence/opening_files.cpp',
  'persistence/projection.cpp',
  'persistence/sqlite/chunk_cache.cpp',
  'persistence/sqlite/database.cpp',
  'persistence/sqlite/file_backup.cpp',
  'persistence/sqlite/file_check.cpp',
  'persistence/sqlite/file_contents.cpp',
  'persistence/sqlite/file_journal.cpp',
  'persistence/sqlite/file_lock.cpp',
  'persistence/sqlite/file_purge.cpp',
  'persistence/sqlite/index_lag.cpp',
  'persistence/sqlite/page_scrubber.cpp',
  'persistence/sqlite/store.cpp',
  'persistence/sqlite/stream_catalog.cpp',
  'persistence/sqlite/stream_chunks.cpp',
  'persistence/sqlite/stream_entities.cpp',
  'persistence/sqlite/stream_file.cpp',
  'persistence/sqlite/stream_inbox.cpp',
  'persistence/sqlite/stream_rows.cpp',
  'persistence/sqlite/stream_tables.cpp',
  'persistence/sqlite/unfinished_file.cpp',
  'persistence/sqlite_backup.cpp',
  'persistence/sqlite_journal.cpp',
  'persistence/streams/change_rules.cpp',
  'persistence/streams/content_rules.cpp',
  'persistence/streams/kept_streams.cpp',
  'persistence/streams/memory_streams.cpp',
  'persistence/streams/packed_record.cpp',
  'persistence/streams/page_builders.cpp',
  'persistence/streams/record_codec.cpp',
  'persistence/streams/stored_streams.cpp',
  'persistence/streams/stream_copy.cpp',
  'persistence/streams/stream_record.cpp',
  'persistence/write_ahead_log.cpp',
  'runtime/actor/child_cursor.cpp',
  'runtime/actor/context.cpp',
  'runtime/actor/death_watch.cpp',
  'runtime/actor/idle_stop.cpp',
  'runtime/actor/interceptors.cpp',
  'runtime/actor/journal_times.cpp',
  'runtime/actor/lifecycle.cpp',
  'runtime/actor/reminder.cpp',
  'runtime/actor/spans.cpp',
  'runtime/actor/subscriptions.cpp',
  'runtime/actor/supervision.cpp',
  'runtime/actor/system_messages.cpp',
  'runtime/actor/timers.cpp',
  'runtime/actor/trace.cpp',
  'runtime/actor/turn.cpp',
  'runtime/memory/blocks.cpp',
  'runtime/memory/trim.cpp',
  'runtime/messaging/ask.cpp',
  'runtime/messaging/ask_errors.cpp',
  'runtime/messaging/ask_timeouts.cpp',
  'runtime/messaging/ask_times.cpp',
  'runtime/messaging/pipes.cpp',
  'runtime/messaging/bounded_mailbox.cpp',
  'runtime/messaging/dead_letters.cpp',
  'runtime/messaging/deferred_replies.cpp',
  'runtime/messaging/delivery.cpp',
  'runtime/messaging/failure_reasons.cpp',
  'runtime/messaging/future.cpp',
  'runtime/messaging/identified_requests.cpp',
  'runtime/messaging/inflight_sends.cpp',
  'runtime/messaging/traced_messages.cpp',
  'runtime/routing/mailbox_marker.cpp',
  'runtime/routing/receptionist.cpp',
  'runtime/routing/routers.cpp',
  'runtime/scheduler/census.cpp',
  'runtime/scheduler/migration.cpp',
  'runtime/scheduler/placement.cpp',
  'runtime/scheduler/placement_join.cpp',
  'runtime/scheduler/placement_split.cpp',
  'runtime/scheduler/sampler.cpp',
  'runtime/scheduler/suspended_handlers.cpp',
  'runtime/scheduler/traffic_graph.cpp',
  'runtime/scheduler/worker_checks.cpp',
  'runtime/scheduler/worker_idle.cpp',
  'runtime/scheduler/worker_loop.cpp',
  'runtime/scheduler/worker_pool.cpp',
  'runtime/services/default_platform.cpp',
  'runtime/services/event_bus.cpp',
  'runtime/services/failure_runs.cpp',
  'runtime/services/log_sink.cpp',
  'runtime/services/log_thread.cpp',
  'runtime/services/loss_log.cpp',
  'runtime/services/metric_list.cpp',
  'runtime/services/names.cpp',
  'runtime/services/printable_text.cpp',
  'runtime/services/processor_count.cpp',
  'runtime/services/prometheus_text.cpp',
  'runtime/state/cell_allocator.cpp',
  'runtime/state/message_tally.cpp',
  'runtime/state/timer_wheel.cpp',
  'runtime/state/trace_context.cpp',
  'runtime/system/engine.cpp',
  'runtime/system/metrics.cpp',
  'runtime/system/signal_wait.cpp',
  'runtime/system/spawn.cpp',
  'runtime/system/spawn_config.cpp',
  'runtime/system/system.cpp',
  'runtime/system/termination_hooks.cpp',
  'sources/owned_streams.cpp',
  'sources/reader.cpp',
  'sources/sink.cpp',
  'sources/source_side.cpp',
  'testkit/behavior_kit.cpp',
  'testkit/effects.cpp',
  'testkit/faulty_disk.cpp',
  'testkit/journal_conformance.cpp',
  'testkit/linearizability.cpp',
  'testkit/probe.cpp',
  'testkit/reminders.cpp',
  'testkit/seeds.cpp',
  'testkit/test_system.cpp',
  'testkit/unexpected.cpp',
  'wire/archive.cpp',
  'wire/bytes.cpp',
  'wire/codec.cpp',
  'wire/description.cpp',
  'wire/field_plan.cpp',
  'wire/lock_file.cpp',
  'wire/lock_main.cpp',
  'wire/schema_lock.cpp',
  'wire/schema_tree.cpp',
  'wire/shared_objects.cpp',
  'wire/skipping.cpp',
  'wire/sorted_tables.cpp',
  'wire/spelling.cpp',
  'wire/times.cpp',
]

observe_sources = [
  'observe/access.cpp',
  'observe/activity.cpp',
  'observe/actor_rows.cpp',
  'observe/actor_survey.cpp',
  'observe/actor_tree.cpp',
  'observe/event_text.cpp',
  'observe/findings.cpp',
  'observe/health.cpp',
  'observe/http_server.cpp',
  'observe/inspector.cpp',
  'observe/io_threads.cpp',
  'observe/journal_views.cpp',
  'observe/json_text.cpp',
  'observe/local_server.cpp',
  'observe/observer.cpp',
  'observe/query.cpp',
  'observe/routes.cpp',
  'observe/station.cpp',
]
page_files = {}
foreach file : ['index.html', 'icon.svg', 'page.css', 'page.js', 'parts.js', 'views.js']
  page_files += {file.underscorify(): import('fs').read('observe/page' / file)}
endforeach
configure_file(input: 'observe/page/page_files.hpp.in', output: '@BASENAME@', configuration: page_files)
install_subdir('../tools/monitoring', install_dir: get_option('datadir') / 'casty')

library_sources = {'core': core_sources, 'observe': observe_sources}

# Nodes that talk, where there is OpenSSL.
if libcrypto.found() and libssl.found()
  postgres_store_sources = []
  if libpq.found()
    postgres_store_sources += 'consensus/postgres/postgres_store.cpp'
    configure_file(
      input: 'consensus/postgres/cluster_sql.hpp.in',
      output: '@BASENAME@',
      configuration: {'SQL': import('fs').read('consensus/postgres/cluster.sql')},
    )
    install_data('consensus/postgres/cluster.sql', install_dir: get_option('datadir') / 'casty')
  endif
  cluster_sources = postgres_store_sources + [
    'archive/archive_reader.cpp',
    'archive/archive_writer.cpp',
    'archive/cluster_parts.cpp',
    'archive/erasure.cpp',
    'archive/exporter.cpp',
    'archive/import_plan.cpp',
    'archive/import_routes.cpp',
    'archive/import_writer.cpp',
    'archive/importer.cpp',
    'archive/listing.cpp',
    'archive/merged_wakes.cpp',
    'archive/part_client.cpp',
    'archive/source_copier.cpp',
    'archive/transfers.cpp',
    'cluster/admin/admin.cpp',
    'cluster/admin/admin_views.cpp',
    'cluster/admin/cluster_report.cpp',
    'cluster/admin/copy_admin.cpp',
    'cluster/admin/copy_status.cpp',
    'cluster/admin/data_admin.cpp',
    'cluster/admin/listing_admin.cpp',
    'cluster/admin/missing_members.cpp',
    'cluster/admin/transfer_admin.cpp',
    'cluster/clients/client_leases.cpp',
    'cluster/clients/client_messages.cpp',
    'cluster/clients/client_service.cpp',
    'cluster/clients/client_session.cpp',
    'cluster/clients/leader_search.cpp',
    'cluster/driver/attached_services.cpp',
    'cluster/driver/membership_driver.cpp',
    'cluster/driver/raft_engine.cpp',
    'cluster/driver/seed_names.cpp',
    'cluster/driver/store_discovery.cpp',
    'cluster/driver/store_engine.cpp',
    'cluster/membership/failure_detector.cpp',
    'cluster/membership/formation.cpp',
    'cluster/membership/gossip.cpp',
    'cluster/membership/leader_decisions.cpp',
    'cluster/membership/member_watch.cpp',
    'cluster/membership/membership.cpp',
    'cluster/membership/membership_joining.cpp',
    'cluster/membership/membership_messages.cpp',
    'cluster/membership/membership_watching.cpp',
    'cluster/membership/open_commands.cpp',
    'cluster/membership/quorum_loss.cpp',
    'cluster/node/client_host.cpp',
    'cluster/node/client_observer.cpp',
    'cluster/node/configured_timing.cpp',
    'cluster/node/member_events.cpp',
    'cluster/node/node_membership.cpp',
    'cluster/node/node_observer.cpp',
    'cluster/node/node_options.cpp',
    'cluster/node/socket_platform.cpp',
    'cluster/node/store_options.cpp',
    'cluster/node/system.cpp',
    'cluster/node/unused_settings.cpp',
    'cluster/services/copy_owners.cpp',
    'cluster/services/copy_reports.cpp',
    'cluster/services/kept_histories.cpp',
  'cluster/services/leave_watch.cpp',
  'cluster/services/loss_watch.cpp',
  'cluster/services/member_answers.cpp',
    'cluster/services/node_barriers.cpp',
    'cluster/services/node_copies.cpp',
    'cluster/services/node_journals.cpp',
    'cluster/services/node_sessions.cpp',
    'cluster/services/node_shards.cpp',
    'cluster/services/outside_lists.cpp',
    'cluster/services/program_versions.cpp',
    'cluster/services/shard_allocator.cpp',
    'cluster/services/shared_services.cpp',
    'cluster/services/unused_data.cpp',
    'cluster/state/cluster_state.cpp',
    'cluster/state/copy_placement.cpp',
    'cluster/state/copy_table.cpp',
    'cluster/state/shard_table.cpp',
    'consensus/etcd/endpoint_list.cpp',
    'consensus/etcd/etcd_gateway.cpp',
    'consensus/etcd/etcd_store.cpp',
    'consensus/etcd/http_client.cpp',
    'consensus/log_reader.cpp',
    'consensus/raft_codec.cpp',
    'consensus/raft_core.cpp',
    'consensus/raft_driver.cpp',
    'consensus/raft_leader.cpp',
    'consensus/raft_log.cpp',
    'consensus/raft_proposals.cpp',
    'consensus/request_window.cpp',
    'consensus/sqlite_storage.cpp',
    'consensus/store_election.cpp',
    'consensus/store_log.cpp',
    'consensus/voter_changes.cpp',
    'net/peer/connection.cpp',
    'net/peer/endpoint.cpp',
    'net/peer/frame.cpp',
    'net/peer/handshake.cpp',
    'net/transport/host_and_port.cpp',
    'net/transport/loop_ownership.cpp',
    'net/transport/event_loop.cpp',
    'net/peer/resend_buffer.cpp',
    'net/peer/ack_tracker.cpp',
    'net/peer/attempt_limiter.cpp',
    'net/transport/name_resolver.cpp',
    'net/transport/stranger_throttle.cpp',
    'net/transport/tcp.cpp',
    'net/transport/tcp_connect.cpp',
    'net/transport/tcp_stream.cpp',
    'net/transport/network_thread.cpp',
    'net/transport/tls.cpp',
    'net/transport/tls_context.cpp',
    'net/transport/tls_stream.cpp',
    'net/peer/channel.cpp',
    'remote/events.cpp',
    'remote/node.cpp',
    'remote/node_clients.cpp',
    'remote/node_inbound.cpp',
    'remote/node_losses.cpp',
    'remote/node_peers.cpp',
    'remote/node_refs.cpp',
    'remote/node_schemas.cpp',
    'remote/outbound_queue.cpp',
    'remote/protocol_descriptor.cpp',
    'remote/proxy.cpp',
    'remote/refusal_log.cpp',
    'remote/remote_ask.cpp',
    'remote/secret_numbers.cpp',
    'replication/chosen_options.cpp',
    'replication/event_reader.cpp',
    'replication/follower.cpp',
    'replication/fork_rules.cpp',
  'replication/history.cpp',
  'replication/host_rules.cpp',
    'replication/list_keeper.cpp',
    'replication/local_copy.cpp',
    'replication/notes.cpp',
    'replication/page_lane.cpp',
  'replication/peer_links.cpp',
    'replication/primary.cpp',
    'replication/promotion.cpp',
    'replication/replicated_type.cpp',
    'replication/replicator.cpp',
    'replication/replicator_reads.cpp',
    'replication/set_rules.cpp',
    'replication/shard_journal.cpp',
    'replication/shard_stream.cpp',
    'replication/store_choice.cpp',
    'replication/wait_reporter.cpp',
    'replication/write_queue.cpp',
    'sharding/entity_list.cpp',
    'sharding/entity_options.cpp',
    'sharding/entity_places.cpp',
    'sharding/failed_entities.cpp',
    'sharding/hand_off.cpp',
    'sharding/list_dealer.cpp',
    'sharding/shard.cpp',
    'sharding/shard_count.cpp',
    'sharding/shard_entities.cpp',
    'sharding/shard_events.cpp',
    'sharding/shard_hand_off.cpp',
    'sharding/shard_messages.cpp',
    'sharding/shard_meter.cpp',
    'sharding/shard_number.cpp',
    'sharding/shard_peers.cpp',
    'sharding/shard_projections.cpp',
    'sharding/shard_region.cpp',
    'sharding/shard_requests.cpp',
    'sharding/shard_runner.cpp',
    'sharding/shard_tells.cpp',
    'sharding/storage/journal_claims.cpp',
    'sharding/storage/journal_gate.cpp',
    'sharding/storage/journal_keeper.cpp',
    'sharding/storage/part_messages.cpp',
    'sharding/storage/part_operations.cpp',
    'sharding/storage/part_projector.cpp',
    'sharding/storage/part_server.cpp',
    'sharding/storage/projection_offset.cpp',
    'sharding/storage/shard_access.cpp',
    'sharding/storage/shard_storage.cpp',
    'sharding/storage/start_guard.cpp',
    'sharding/storage/status_reader.cpp',
    'sharding/storage/storage_layout.cpp',
    'sharding/storage/type_projections.cpp',
    'sharding/storage/type_storage.cpp',
    'sharding/wake/call_parcel.cpp',
    'sharding/wake/courier.cpp',
    'sharding/wake/shard_wakes.cpp',
    'sharding/wake/wake_entries.cpp',
    'sharding/wake/wake_list.cpp',
    'simulation/cluster.cpp',
    'simulation/disk.cpp',
    'simulation/disk_log.cpp',
    'simulation/disk_streams.cpp',
    'simulation/entity_kit.cpp',
    'simulation/fabric.cpp',
    'simulation/faults.cpp',
    'simulation/journal_server.cpp',
    'simulation/transport.cpp',
    'simulation/node.cpp',
    'simulation/node_scheduler.cpp',
    'simulation/run_state.cpp',
    'simulation/run.cpp',
    'simulation/store_server.cpp',
    'simulation/world.cpp',
  ]
  ddata_sources = [
    'ddata/client/batch_lanes.cpp',
    'ddata/client/client.cpp',
    'ddata/client/client_claims.cpp',
    'ddata/client/client_claims_grants.cpp',
    'ddata/client/client_port.cpp',
    'ddata/client/client_subscriptions.cpp',
    'ddata/client/client_subscriptions_feed.cpp',
    'ddata/client/data_handle.cpp',
    'ddata/client/definition_gates.cpp',
    'ddata/client/gathering.cpp',
    'ddata/client/grant_owner.cpp',
    'ddata/client/listing.cpp',
    'ddata/client/lock.cpp',
    'ddata/client/open_reply.cpp',
    'ddata/client/operation_result.cpp',
    'ddata/client/structure.cpp',
    'ddata/client/survey.cpp',
    'ddata/client/surveyor.cpp',
    'ddata/conversion.cpp',
    'ddata/distributed.cpp',
    'ddata/format/record.cpp',
    'ddata/shard/claim_table.cpp',
    'ddata/shard/claim_table_checkpoint.cpp',
    'ddata/shard/claim_table_queues.cpp',
    'ddata/shard/data_metrics.cpp',
    'ddata/shard/data_shard.cpp',
    'ddata/shard/entity_deliveries.cpp',
    'ddata/shard/entity_sender.cpp',
    'ddata/shard/feed.cpp',
    'ddata/shard/feed_checkpoint.cpp',
    'ddata/shard/feed_followers.cpp',
    'ddata/shard/key_tables.cpp',
    'ddata/shard/shard_layout.cpp',
    'ddata/shard/shard_log.cpp',
    'ddata/shard/shard_state.cpp',
  ]
  library_sources += {'cluster': cluster_sources, 'ddata': ddata_sources}
  install_data(
    '../tools/casty-cert',
    install_dir: get_option('bindir'),
    install_mode: 'rwxr-xr-x',
  )
endif

# Each library uses the one before it. `needs` are dependencies that its users do not include.
# The sources in the folders of a unit are compiled together: see decision 58.
libraries = {
  'core': {
    'description': 'Actors whose protocols the compiler checks',
    'needs': [libpq, spdlog, sqlite, tomlplusplus],
    'defines': '-DCASTY_VERSION="@0@"'.format(meson.project_version()),
    'units': {
      'runtime': ['core', 'runtime', 'wire'],
      'persistence': ['persistence'],
      'sources': ['sources'],
      'config': ['testkit', 'config'],
    },
  },
  'observe': {
    'description': 'Metrics, health checks and an inspector page for actor systems',
    'units': {'observe': ['observe']},
  },
  'cluster': {
    'description': 'Actors of several nodes, and the cluster they live in',
    'needs': [libcrypto, libssl],
    'defines': libpq.found() ? '-DCASTY_HAS_POSTGRES' : [],
    'units': {
      'remote': ['net', 'remote'],
      'sharding': ['replication', 'sharding'],
      'storage': ['sharding/storage'],
      'wake': ['sharding/wake'],
      'archive': ['archive'],
      'membership': ['cluster/membership', 'cluster/services', 'cluster/state'],
      'node': ['cluster/admin', 'cluster/driver', 'cluster/node', 'simulation'],
      'clients': ['cluster/clients'],
      'consensus': ['consensus'],
    },
  },
  'ddata': {
    'description': 'Counters, maps, queues and locks that the nodes of a cluster share',
    'units': {'ddata': ['ddata']},
  },
}
# The other units are on the paths of messages and writes. They come first in their library, because
# the linker keeps the first copy of an inline function.
levels = {
  'config': lightly_optimized,
  'observe': barely_optimized,
  'membership': lightly_optimized,
  'node': lightly_optimized,
  'clients': lightly_optimized,
  'archive': lightly_optimized,
  'storage': lightly_optimized,
  'consensus': barely_optimized,
}
# In such large units, g++ would use up its default budget before it has inlined the path of an ask.
inlining_args = cpp.get_id() == 'gcc' ? ['--param=inline-unit-growth=100'] : []

# Until 1.0, each minor version may change the ABI.
version_parts = meson.project_version().split('.')
soversion = version_parts[0] == '0' ? '0.' + version_parts[1] : version_parts[0]

exports = meson.current_source_dir() / 'exports.map'
exports_args = cpp.get_supported_link_arguments('-Wl,--version-script=' + exports)

# Programs do not replace casty's functions, so calls within a library are direct.
direct_call_args = ['-fno-semantic-interposition', '-fno-plt']
library_link_args = [
  exports_args,
  # nodelete: the log's thread and signal handlers outlive `dlclose`.
  cpp.get_supported_link_arguments('-Wl,-Bsymbolic-functions', '-Wl,-z,nodelete'),
]

shared = get_option('default_library') == 'shared'
public_dependencies = [threads, boost.partial_dependency(compile_args: true, includes: true), cereal]
# Neither has a file for pkg-config, so that of casty-core has their flags.
header_libraries = []
foreach each : [boost, cereal]
  header_libraries += each.type_name() == 'internal' ? [] : each
endforeach

unit_files = {}  # these two are for tests with planted bugs
unit_objects = {}
lower_library = []
lower_dependency = public_dependencies
foreach name, sources : library_sources
  settings = libraries[name]
  objects = []
  foreach unit, folders : settings['units']
    listed = []
    foreach folder : folders
      foreach source : sources
        has_own_unit = folder == 'sharding' and source.split('/').length() > 2
        listed += source.startswith(folder + '/') and not has_own_unit ? source : []
      endforeach
    endforeach
    unit_files += {unit: files(listed)}
    if unity_build
      listed = custom_target(
        output: unit + '.cc',
        command: [unity, '--into', '@OUTDIR@', unit, meson.current_source_dir(), listed],
      )
    endif
    # Only a target can have its own level of optimization.
    compiled = static_library(
      'unit-' + unit,
      listed,
      cpp_args: [
        casty_warnings,
        direct_call_args,
        unit in levels ? [] : inlining_args,
        settings.get('defines', []),
      ],
      include_directories: [public, private],
      dependencies: [public_dependencies, settings.get('needs', [])],
      override_options: levels.get(unit, []),
      pic: get_option('default_library') != 'static' or get_option('b_staticpic'),
      build_by_default: false,
    )
    unit_objects += {unit: compiled.extract_all_objects(recursive: false)}
    objects += unit_objects[unit]
  endforeach

  options = {
    'objects': objects,
    'link_language': 'cpp',
    'link_args': library_link_args,
    'link_depends': 'exports.map',
    'dependencies': [lower_dependency, settings.get('needs', [])],
    'version': meson.project_version(),
    'soversion': soversion,
    'install': true,
    # The search path of a program does not apply to the libraries that only another library needs.
    'install_rpath': name == 'core' ? '' : '$ORIGIN',
  }
  # pkg-config fails, even for --cflags, when a package of Requires.private is not installed. Meson
  # lists the dependencies of a `library` there. It omits them for a `shared_library`, whose users need
  # none. `build_target` with that type does not have this effect.
  if shared
    built = shared_library('casty-' + name, kwargs: options)
  else
    built = library('casty-' + name, kwargs: options)
  endif
  pkg.generate(
    built,
    description: settings['description'] + '; needs the headers of Boost and cereal',
    requires: lower_library,
    libraries: name == 'core' ? header_libraries : [],
    variables: {'boost_version_min': boost_version_min, 'cereal_version_min': cereal_version_min},
  )
  lower_library = built
  lower_dependency = declare_dependency(
    include_directories: public,
    link_with: built,
    dependencies: lower_dependency,
  )
  meson.override_dependency('casty-' + name, lower_dependency)
  # core_lib and casty_core_dep, and likewise for the others.
  set_variable(name + '_lib', built)
  set_variable('casty_@0@_dep'.format(name), lower_dependency)
endforeach

subdir('cmake')
