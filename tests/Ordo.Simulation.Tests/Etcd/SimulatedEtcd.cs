using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Simulation;

namespace Ordo.Server.Backends.Etcd.Tests;

/// <summary>
/// What an etcd does for the members of a simulated world: it keeps keys, and has no majority now and then.
/// </summary>
internal sealed class SimulatedEtcd : ISimulatedLogBackend
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);

    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly Dictionary<string, EtcdKeyValue> _keyValuesByKey = [];
    private readonly List<EtcdKeyValue> _putHistory = []; // As a watch tells them: those that overwrite, too.
    private readonly Dictionary<MemberId, MemberStatus> _memberStatuses = [];
    private readonly Dictionary<MemberId, long> _snapshotRevisionByMember = [];
    private MemberBackendConnection? _leaseHolderConnection;
    private Instant _leaseExpiresAt;
    private long _clusterTimeMs;
    private Instant _unavailableUntil = new(0);

    public SimulatedEtcd(ulong seed, SimulationProfile profile)
    {
        _world = new SimulationWorld(seed, profile, externalLogBackend: this);
        _random = _world.CreateNamedRandom("etcd");
        for (
            var time = TimeSpan.FromSeconds(2);
            time < TimeSpan.FromSeconds(48);
            time += _random.NextInRange(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15))
        )
        {
            _world.EventQueue.ScheduleAfter(time, () =>
                _unavailableUntil =
                    _world.EventQueue.Now + _random.NextInRange(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(2))
            );
        }
    }

    /// <summary>The world with its members.</summary>
    public SimulationWorld World => _world;

    public ILogBackendFactory Factory { get; } = new EtcdLogBackendFactory("simulated");

    /// <summary>How many keys were removed because all snapshots cover them.</summary>
    public long TrimmedKeyCount { get; private set; }

    private long Revision { get; set; } = 7;

    /// <summary>How many puts arrived when their key had been written already.</summary>
    public long OverwritingPutCount { get; private set; }

    public Action<MemberEffects> StartDriver(MemberProcess process, RecoveredState recovered) =>
        new MemberBackendConnection(this, process, recovered).Execute;

    /// <summary>
    /// Lets something reach etcd, and its answer come back. One of both may be lost, or there is no majority: then it
    /// is tried again.
    /// </summary>
    private void SimulateRequestWithRetries(MemberProcess process, Func<Action> request) =>
        process.ScheduleAction(_world.PickClientNetworkDelay(), () =>
        {
            var isUnavailable = _world.EventQueue.Now < _unavailableUntil;
            var onResponse = isUnavailable ? null : request();
            if (onResponse is not null && !_random.NextBool(0.02))
            {
                process.ScheduleAction(
                    _world.PickClientNetworkDelay()
                        + _random.NextInRange(TimeSpan.Zero, _world.Profile.FlushLatencyRange.Max),
                    onResponse
                );
            }
            else
            {
                process.ScheduleAction(
                    _random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(500)),
                    () => SimulateRequestWithRetries(process, request)
                );
            }
        });

    private void Put(string name, ReadOnlyMemory<byte> value)
    {
        Revision += 1 + _random.Next(3); // Others write, too.
        var existing = _keyValuesByKey.GetValueOrDefault(name);
        _putHistory.Add(
            _keyValuesByKey[name] = new EtcdKeyValue(name, existing?.CreateRevision ?? Revision, Revision, value)
        );
        OverwritingPutCount += existing is null ? 0 : 1;
    }

    private EtcdReadResult ReadRanges(List<EtcdKeyRange> ranges) =>
        new(
            Revision,
            [
                .. _keyValuesByKey.Values.Where(key =>
                    ranges.Exists(range =>
                        string.CompareOrdinal(range.Start, key.RelativeKey) <= 0
                        && string.CompareOrdinal(key.RelativeKey, range.End) < 0
                    )
                ),
            ]
        );

    /// <summary>Removes what all durable snapshots cover; a name that is gone is new again.</summary>
    private void TrimKeysCoveredBySnapshots()
    {
        var minSnapshotRevision = _world.MemberIds.Min(member => _snapshotRevisionByMember.GetValueOrDefault(member));
        TrimmedKeyCount += _putHistory
            .Where(put => put.CreateRevision < minSnapshotRevision)
            .Count(put => _keyValuesByKey.Remove(put.RelativeKey));
        _putHistory.RemoveAll(put => put.CreateRevision < minSnapshotRevision);
    }

    /// <summary>The way of one member's process to etcd, as <see cref="EtcdDriver"/> is in production.</summary>
    private sealed class MemberBackendConnection
    {
        private static readonly TimeSpan HealthCheckInterval = TimeSpan.FromMilliseconds(100);

        private readonly SimulatedEtcd _etcd;
        private readonly MemberProcess _memberProcess;
        private readonly EtcdSequencer _sequencer;
        private readonly HashSet<Handshake> _peerHandshakesDeliveredToMember = [];
        private long _lastWatchedRevision;
        private LogBackendHealth? _reportedHealth;

        public MemberBackendConnection(SimulatedEtcd etcd, MemberProcess process, RecoveredState recovered)
        {
            (_etcd, _memberProcess) = (etcd, process);
            _sequencer = new EtcdSequencer(process.MemberIdWithGeneration, recovered);
            _lastWatchedRevision = _sequencer.LastBatchRevision - 1;
            _etcd.SimulateRequestWithRetries(process, RegisterMember);
        }

        public void Execute(MemberEffects effects)
        {
            effects.BackendRequests.ForEach(_sequencer.HandleRequest);
            WriteNextBatch();
            if (_sequencer.LocalStatus is { } status)
            {
                _etcd._memberStatuses[_memberProcess.MemberIdWithGeneration] = status;
            }

            if (_sequencer.DequeuePendingReadIds() is { Count: > 0 } reads)
            {
                var missingRanges = _sequencer.GetMissingLogRanges();
                _etcd.SimulateRequestWithRetries(_memberProcess, () =>
                {
                    var found = _etcd.ReadRanges(missingRanges);
                    return () =>
                    {
                        _sequencer.ConfirmReads(found, reads);
                        PostInputsToMember();
                    };
                });
            }
        }

        /// <summary>What its snapshot ends with must stay, and must still be there.</summary>
        private Action RegisterMember()
        {
            _etcd._snapshotRevisionByMember[_memberProcess.MemberId] = _sequencer.LastBatchRevision;
            _etcd._clusterTimeMs =
                _etcd._clusterTimeMs > 0
                    ? _etcd._clusterTimeMs
                    : _memberProcess.Host.Clock.GetWallClockMs(_etcd._world.EventQueue.Now);
            if (
                !_sequencer.MatchesLastBatch(
                    _etcd._putHistory.Find(put => put.CreateRevision >= _sequencer.LastBatchRevision)
                )
            )
            {
                throw new InvariantViolationException(
                    "EtcdLogIntegrity",
                    $"M{_memberProcess.MemberId} does not find what it had last, at revision {_sequencer.LastBatchRevision}"
                );
            }

            return () =>
            {
                ReportHealth();
                PollWatch();
                RenewLeaseAndSyncClusterState();
            };
        }

        /// <summary>
        /// Some of what is new, or all of it, a moment later: watches lag, break, and go on where they were.
        /// </summary>
        private void PollWatch()
        {
            var maxEvents = _etcd._random.NextBool(0.5) ? int.MaxValue : _etcd._random.Next(5);
            var events = _etcd
                ._putHistory.Skip(_etcd._putHistory.FindLastIndex(put => put.ModRevision <= _lastWatchedRevision) + 1)
                .Take(maxEvents)
                .ToList();
            _sequencer.AppendBatches(events, _memberProcess.LocalMonotonicNow);
            _lastWatchedRevision = events.LastOrDefault()?.ModRevision ?? _lastWatchedRevision;
            PostInputsToMember();
            WriteNextBatch();
            _memberProcess.ScheduleAction(
                _etcd._random.NextInRange(
                    TimeSpan.FromMicroseconds(100),
                    TimeSpan.FromMilliseconds(_etcd._random.NextBool(0.02) ? 1000 : 5)
                ),
                PollWatch
            );
        }

        private void WriteNextBatch()
        {
            if (_sequencer.DequeueBatchToPut(_memberProcess.LocalMonotonicNow) is not var (name, value))
            {
                return;
            }

            if (_etcd._random.NextBool(0.05))
            {
                // The first try hangs somewhere, and may outlive the second, the key, and the process.
                _etcd._world.EventQueue.ScheduleAfter(
                    _etcd._random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(8)),
                    () => _etcd.Put(name, value)
                );
            }

            _etcd.SimulateRequestWithRetries(_memberProcess, () =>
            {
                _etcd.Put(name, value);
                return () =>
                {
                    _sequencer.OnBatchStored();
                    WriteNextBatch();
                };
            });
        }

        private void ReportHealth()
        {
            var outage = _etcd._world.EventQueue.Now < _etcd._unavailableUntil ? "etcd has no quorum." : null;
            var health = new LogBackendHealth(outage, CommandRejection: outage, ReadRejection: outage);
            if (health != _reportedHealth)
            {
                _reportedHealth = health;
                _memberProcess.PostInput(new EtcdInput.HealthChanged(health));
            }

            _memberProcess.ScheduleAction(HealthCheckInterval, ReportHealth);
        }

        /// <summary>
        /// Whoever holds the lease makes the age; and members hear of each other, and tell what may go.
        /// </summary>
        private void RenewLeaseAndSyncClusterState() => _etcd.SimulateRequestWithRetries(_memberProcess, () =>
            {
                var now = _etcd._world.EventQueue.Now;
                if (_etcd._leaseHolderConnection == this || now >= _etcd._leaseExpiresAt)
                {
                    (_etcd._leaseHolderConnection, _etcd._leaseExpiresAt) = (this, now + LeaseDuration);
                }

                var holdsLease = _etcd._leaseHolderConnection == this;
                var (clusterTimeMs, requestedAt) = (_etcd._clusterTimeMs, _memberProcess.LocalMonotonicNow);
                _etcd._snapshotRevisionByMember[_memberProcess.MemberId] = Math.Max(
                    _etcd._snapshotRevisionByMember[_memberProcess.MemberId],
                    _sequencer.SnapshotRevision
                );
                _etcd.TrimKeysCoveredBySnapshots();
                return () =>
                {
                    _sequencer.ClusterClock.RecordObservedClusterTime(
                        clusterTimeMs,
                        requestedAt,
                        _memberProcess.LocalMonotonicNow
                    );
                    if (
                        holdsLease
                        && _etcd._clusterTimeMs == clusterTimeMs
                        && _sequencer.ClusterClock.EstimateClusterTimeMs(_memberProcess.LocalMonotonicNow)
                            is { } estimateMs
                    )
                    {
                        _sequencer.ClusterClock.RecordObservedClusterTime(
                            _etcd._clusterTimeMs = estimateMs,
                            _memberProcess.LocalMonotonicNow,
                            _memberProcess.LocalMonotonicNow
                        );
                    }

                    foreach (
                        var (other, status) in _etcd._memberStatuses.Where(other =>
                            other.Key != _memberProcess.MemberIdWithGeneration
                        )
                    )
                    {
                        _memberProcess.PostInput(new PeerMessageInput(other, status));
                    }

                    foreach (
                        var handshake in _etcd
                            ._world.Hosts.Where(host =>
                                host.MemberId != _memberProcess.MemberId && host.Process is not null
                            )
                            .Select(host =>
                                host.Process!.CreateOutgoingHandshake(_memberProcess.MemberIdWithGeneration)
                            )
                            .Where(_peerHandshakesDeliveredToMember.Add)
                    )
                    {
                        _memberProcess.PostInput(new HandshakeReceivedInput(handshake));
                    }

                    WriteNextBatch();
                    _memberProcess.ScheduleAction(TimeSpan.FromSeconds(1), RenewLeaseAndSyncClusterState);
                };
            });

        private void PostInputsToMember()
        {
            _sequencer.InputsForMember.ForEach(_memberProcess.PostInput);
            _sequencer.InputsForMember.Clear();
        }
    }
}
