# Programs with copies of the library's sources, in which a test switches on one bug after the other.
# Each NAME has the bugs of support/NAME_planted_bugs.py. With sanitizers this would show nothing new.
if sanitized or not (libcrypto.found() and libssl.found())
  subdir_done()
endif

# test: its source. files: sources that get the bugs. units: whole units that get them.
# has_bugs_inside: calls within a shared library stay in it, so the program takes the objects of all
# other units of casty-cluster and casty-ddata in place of these libraries.
planted = {
  'raft': {
    'test': '../consensus/raft_core_planted_bugs.cpp',
    'files': [
      '../../src/consensus/raft_core.cpp',
      '../../src/consensus/raft_leader.cpp',
      '../../src/consensus/raft_log.cpp',
      '../../src/consensus/raft_proposals.cpp',
      '../../src/consensus/request_window.cpp',
      '../../src/consensus/voter_changes.cpp',
    ],
    'library': casty_core_dep,
  },
  'store': {
    'test': '../consensus/store_log_planted_bugs.cpp',
    'files': [
      '../../src/consensus/log_reader.cpp',
      '../../src/consensus/store_election.cpp',
      '../../src/consensus/store_log.cpp',
    ],
  },
  # Raft comes from the library, because it calls none of these sources.
  'membership': {
    'test': '../cluster/membership/membership_planted_bugs.cpp',
    'files': [
      '../../src/cluster/membership/failure_detector.cpp',
      '../../src/cluster/membership/formation.cpp',
      '../../src/cluster/membership/gossip.cpp',
      '../../src/cluster/membership/leader_decisions.cpp',
      '../../src/cluster/membership/member_watch.cpp',
      '../../src/cluster/membership/membership.cpp',
      '../../src/cluster/membership/membership_joining.cpp',
      '../../src/cluster/membership/membership_messages.cpp',
      '../../src/cluster/membership/membership_watching.cpp',
      '../../src/cluster/membership/open_commands.cpp',
      '../../src/cluster/membership/quorum_loss.cpp',
      '../../src/cluster/services/shard_allocator.cpp',
      '../../src/cluster/state/cluster_state.cpp',
    ],
    'unchanged': ['../../src/cluster/state/shard_table.cpp'],
  },
  'shard': {
    'test': '../sharding/shard_planted_bugs.cpp',
    'files': [
      '../../src/cluster/state/shard_table.cpp',
      '../../src/sharding/failed_entities.cpp',
      '../../src/sharding/hand_off.cpp',
      '../../src/sharding/shard.cpp',
      '../../src/sharding/shard_entities.cpp',
      '../../src/sharding/shard_hand_off.cpp',
      '../../src/sharding/shard_peers.cpp',
      '../../src/sharding/shard_requests.cpp',
    ],
    'unchanged': ['../../src/cluster/services/node_shards.cpp'],
    'also_bugs_of': 'membership',
  },
  'claim': {
    'test': '../sharding/storage/journal_claims_planted_bugs.cpp',
    'units': ['sharding', 'storage', 'wake'],
    'support': 'cluster',
  },
  'replication': {
    'test': '../replication/replicator_planted_bugs.cpp',
    'units': ['membership', 'sharding'],
    'files': [
      '../../src/persistence/detail/command_batch.cpp',
      '../../src/persistence/detail/entity_base.cpp',
    ],
    'support': 'cluster',
    'has_bugs_inside': true,
  },
  'files': {
    'test': '../persistence/sqlite/store_planted_bugs.cpp',
    'files': [
      '../../src/persistence/sqlite/file_journal.cpp',
      '../../src/persistence/sqlite/log_mark.cpp',
      '../../src/persistence/sqlite/plain_tables.cpp',
      '../../src/persistence/sqlite/store.cpp',
      '../../src/persistence/sqlite/stream_file.cpp',
      '../../src/persistence/sqlite/stream_tables.cpp',
      '../../src/persistence/sqlite_journal.cpp',
    ],
    'library': [casty_core_dep, sqlite],
  },
  'sources': {'test': '../sources/sink_planted_bugs.cpp', 'units': ['sources']},
  'archive': {
    'test': '../archive/transfers_planted_bugs.cpp',
    'units': ['storage', 'archive', 'wake'],
    'support': 'cluster',
    'has_bugs_inside': true,
  },
  'clients': {
    'test': '../cluster/clients/client_service_planted_bugs.cpp',
    'units': ['clients'],
    'support': 'clients',
    'has_bugs_inside': true,
  },
  'messages': {
    'test': '../sharding/wake/wake_list_planted_bugs.cpp',
    'units': ['storage', 'wake'],
    'files': [
      '../../src/persistence/detail/command_batch.cpp',
      '../../src/persistence/detail/entity_base.cpp',
      '../../src/persistence/detail/entity_state.cpp',
      '../../src/persistence/messages/serve_task.cpp',
      '../../src/persistence/messages/entity_messages.cpp',
      '../../src/persistence/messages/message_records.cpp',
      '../../src/persistence/messages/stored_work.cpp',
    ],
    'support': 'messages',
    'has_bugs_inside': true,
  },
  'backlogs': {
    'test': '../sharding/type_limits_planted_bugs.cpp',
    'units': ['remote', 'sharding'],
    'files': [
      '../../src/persistence/detail/command_batch.cpp',
      '../../src/persistence/detail/entity_base.cpp',
      '../../src/persistence/messages/serve_task.cpp',
      '../../src/persistence/messages/noted_attempt.cpp',
      '../../src/persistence/messages/stored_work.cpp',
      '../../src/persistence/messages/work_queue.cpp',
    ],
    'support': 'backlogs',
    'has_bugs_inside': true,
  },
  'entities': {
    'test': '../persistence/entities/outside_calls_planted_bugs.cpp',
    'files': [
      '../../src/persistence/detail/command_batch.cpp',
      '../../src/persistence/detail/entity_base.cpp',
      '../../src/persistence/detail/entity_state.cpp',
      '../../src/persistence/detail/key_records.cpp',
      '../../src/persistence/entities/attempt_slots.cpp',
      '../../src/persistence/entities/call_notes.cpp',
      '../../src/persistence/entities/call_queue.cpp',
      '../../src/persistence/entities/call_runner.cpp',
      '../../src/persistence/entities/entity_kinds.cpp',
      '../../src/persistence/entities/outside_calls.cpp',
      '../../src/persistence/messages/serve_task.cpp',
      '../../src/persistence/messages/stored_work.cpp',
      '../../src/persistence/messages/work_orders.cpp',
    ],
    'support': 'entities',
    'has_bugs_inside': true,
  },
  'accepted_work': {
    'test': '../sharding/shard_finishing_planted_bugs.cpp',
    'units': ['sharding'],
    'files': [
      '../../src/persistence/detail/command_batch.cpp',
      '../../src/persistence/detail/entity_base.cpp',
    ],
    'support': 'entities',
    'has_bugs_inside': true,
  },
  'direct_requests': {
    'test': '../sharding/direct_requests_planted_bugs.cpp',
    'units': ['sharding'],
    'support': 'entities',
    'has_bugs_inside': true,
  },
  'ddata': {
    'test': '../ddata/shard/data_shard_planted_bugs.cpp',
    'units': ['ddata'],
    'support': 'data',
  },
}

with_bugs = {}
foreach name, program : planted
  units = program.get('units', [])
  inputs = []
  foreach unit : units
    inputs += unit_files[unit]
  endforeach
  foreach source : program.get('files', [])
    inputs += files(source)
  endforeach
  sources = [
    custom_target(
      input: inputs,
      output: name + '_with_bugs.cc',
      command: [python, files('../support/@0@_planted_bugs.py'.format(name)), '@INPUT@', '@OUTPUT@'],
      depend_files: files('../support/planted_bugs.py'),
    ),
  ]
  foreach source : program.get('unchanged', [])
    sources += files(source)
  endforeach
  libraries = [program.get('library', casty_cluster_dep), 'sharding' in units ? libcrypto : []]
  objects = []
  if program.get('has_bugs_inside', false)
    libraries = [casty_observe_dep, libcrypto, libssl]
    foreach unit : [
      'remote', 'sharding', 'membership', 'node', 'clients', 'consensus', 'ddata', 'storage',
      'archive', 'wake', 'simulation',
    ]
      objects += unit in units ? [] : unit_objects[unit]
    endforeach
  endif
  options = {
    'cpp_args': '-w',  # several source files in one, with planted bugs
    'include_directories': [private, include_directories('..')],
    'dependencies': [libraries, doctest],
    # Whole units take too long to optimize.
    'override_options': units.length() == 0 ? simulation_level : unoptimized,
  }
  # The tests of shards also run the membership.
  if name == 'membership'
    with_bugs += {name: static_library(name + '_with_bugs', sources, kwargs: options)}
    sources = []
  endif
  test(
    name + '_planted_bugs',
    executable(
      'test_' + name + '_planted_bugs',
      program['test'],
      sources,
      objects: objects,
      link_with: [
        doctest_main,
        support.get(program.get('support', ''), []),
        with_bugs.get(program.get('also_bugs_of', name), []),
      ],
      kwargs: options,
    ),
    suite: 'planted_bugs',
    timeout: 600,
  )
endforeach
