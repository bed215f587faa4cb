using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Simulation;

namespace Ordo.Server.Etcd.Tests;

/// <summary>A simulated etcd cluster that stores keys and sometimes loses its quorum.</summary>
internal sealed class SimulatedEtcd : ISimulatedLogBackend
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);

    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly Dictionary<string, EtcdKeyValue> _keyValuesByKey = [];

    // All puts in the order in which a watch reports them, including overwrites.
    private readonly List<EtcdKeyValue> _putHistory = [];
    private readonly Dictionary<MemberId, long> _snapshotRevisionByMember = [];
    private MemberBackendConnection? _leaseHolderConnection;
    private Instant _leaseExpiresAt;
    private long _clusterTimeMs;
    private long _logStartRevision;
    private long _logEndRevision = long.MaxValue;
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

    public SimulationWorld World => _world;

    public ILogBackendFactory Factory { get; } = new EtcdLogBackendFactory();

    /// <summary>
    /// The number of log keys that were deleted because the snapshots of a majority contain their commands.
    /// </summary>
    public long TrimmedKeyCount { get; private set; }

    private long Revision { get; set; } = 7;

    /// <summary>The number of puts that overwrote an existing key.</summary>
    public long OverwritingPutCount { get; private set; }

    /// <summary>The number of batches that were created after the end of the log.</summary>
    public int BatchCountAfterLogEnd => _keyValuesByKey.Values.Count(key => key.CreateRevision > _logEndRevision);

    /// <summary>The number of member processes that have read the log up to its end.</summary>
    public int ProcessCountAtLogEnd { get; private set; }

    /// <summary>
    /// Ends the log, as <c>ordo cluster terminate</c> does. Unlike real members, the simulated ones keep running and
    /// writing. The run thus shows that safety does not depend on how soon a member stops.
    /// </summary>
    public void Terminate()
    {
        Put(EtcdBatchId.LogEndKey, ReadOnlyMemory<byte>.Empty);
        _logEndRevision = _keyValuesByKey[EtcdBatchId.LogEndKey].CreateRevision;
    }

    public Action<MemberEffects> StartDriver(MemberProcess process, RecoveredState recovered) =>
        new MemberBackendConnection(this, process, recovered).Execute;

    /// <summary>
    /// Simulates a member's request to etcd. This method repeats the request after a random delay if etcd has no quorum
    /// or the response is lost.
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
        Revision += 1 + _random.Next(3); // Other etcd clients also advance the revision.
        var existing = _keyValuesByKey.GetValueOrDefault(name);
        _putHistory.Add(
            _keyValuesByKey[name] = new EtcdKeyValue(name, existing?.CreateRevision ?? Revision, Revision, value)
        );
        OverwritingPutCount += existing is null ? 0 : 1;
    }

    private static EtcdKeyValue CreateNumberKey(string name, long value) =>
        new(name, CreateRevision: 0, ModRevision: 0, Encoding.UTF8.GetBytes($"{value}"));

    private EtcdReadResult ReadCoverage()
    {
        var covered = _snapshotRevisionByMember.Select(member =>
            CreateNumberKey(EtcdReadResult.GetCoveredKey(member.Key), member.Value)
        );
        return new EtcdReadResult(Revision, [CreateNumberKey("floor", _logStartRevision), .. covered]);
    }

    private EtcdReadResult ReadRanges(List<EtcdKeyRange> ranges) =>
        new(
            Revision,
            [
                CreateNumberKey("floor", _logStartRevision),
                .. _keyValuesByKey.Values.Where(key =>
                    ranges.Exists(range =>
                        string.CompareOrdinal(range.Start, key.RelativeKey) <= 0
                        && string.CompareOrdinal(key.RelativeKey, range.End) < 0
                    )
                ),
            ]
        );

    /// <summary>
    /// Deletes a log key once a majority has a snapshot that includes the key's commands. A delayed put can create a
    /// deleted key again.
    /// </summary>
    private void TrimKeysCoveredBySnapshots(ClusterConfiguration configuration)
    {
        _logStartRevision = Math.Max(_logStartRevision, EtcdLogTrimmer.ChooseLogStart(ReadCoverage(), configuration));
        TrimmedKeyCount += _putHistory
            .Where(put => put.CreateRevision < _logStartRevision)
            .Count(put => _keyValuesByKey.Remove(put.RelativeKey));
        _putHistory.RemoveAll(put => put.CreateRevision < _logStartRevision);
    }

    /// <summary>Connects one process to etcd, as <see cref="EtcdDriver"/> does in production.</summary>
    private sealed class MemberBackendConnection
    {
        private static readonly TimeSpan HealthCheckInterval = TimeSpan.FromMilliseconds(100);

        private readonly SimulatedEtcd _etcd;
        private readonly MemberProcess _memberProcess;
        private readonly EtcdLogMachine _machine;
        private long _lastWatchedRevision;
        private LogBackendHealth? _reportedHealth;

        public MemberBackendConnection(SimulatedEtcd etcd, MemberProcess process, RecoveredState recovered)
        {
            (_etcd, _memberProcess) = (etcd, process);
            _machine = new EtcdLogMachine(process.MemberIdWithGeneration, recovered);
            _lastWatchedRevision = _machine.LastBatchRevision - 1;
            _etcd.SimulateRequestWithRetries(process, RegisterMember);
        }

        public void Execute(MemberEffects effects)
        {
            effects.BackendRequests.ForEach(_machine.HandleRequest);
            WriteNextBatch();
            if (_machine.DequeuePendingReadIds() is { Count: > 0 } reads)
            {
                var missingRanges = _machine.GetMissingLogRanges();
                _etcd.SimulateRequestWithRetries(_memberProcess, () =>
                {
                    var found = _etcd.ReadRanges(missingRanges);
                    return () =>
                    {
                        _machine.ConfirmReads(found, reads);
                        PostInputsToMember();
                    };
                });
            }
        }

        /// <summary>
        /// Registers a starting member. The member resumes from the last command batch in its snapshot. This method
        /// checks that etcd has that batch, unless it has been trimmed.
        /// </summary>
        private Action RegisterMember()
        {
            _etcd._snapshotRevisionByMember[_memberProcess.MemberIdWithGeneration] = _machine.LastBatchRevision;
            _etcd._clusterTimeMs =
                _etcd._clusterTimeMs > 0
                    ? _etcd._clusterTimeMs
                    : _memberProcess.Host.Clock.GetWallClockMs(_etcd._world.EventQueue.Now);
            if (
                _machine.LastBatchRevision >= _etcd._logStartRevision
                && !_machine.MatchesLastBatch(
                    _etcd._putHistory.Find(put => put.CreateRevision >= _machine.LastBatchRevision)
                )
            )
            {
                throw new InvariantViolationException(
                    "EtcdLogIntegrity",
                    $"M{_memberProcess.MemberId} cannot find its last batch at revision {_machine.LastBatchRevision}"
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
        /// Delivers some or all new events after a delay, to simulate a watch that lags or reconnects.
        /// </summary>
        private void PollWatch()
        {
            _machine.OnLogStartRead(_etcd._logStartRevision);
            if (_machine.NeedsSnapshot)
            {
                PostInputsToMember();
                _memberProcess.ScheduleAction(HealthCheckInterval, PollWatch);
                return;
            }

            var maxEvents = _etcd._random.NextBool(0.5) ? int.MaxValue : _etcd._random.Next(5);
            var events = _etcd
                ._putHistory.Skip(_etcd._putHistory.FindLastIndex(put => put.ModRevision <= _lastWatchedRevision) + 1)
                .Take(maxEvents)
                .ToList();
            var hadReachedLogEnd = _machine.HasReachedLogEnd;
            _machine.AppendBatches(events, _memberProcess.LocalMonotonicNow);
            CheckLogEnd();
            _etcd.ProcessCountAtLogEnd += _machine.HasReachedLogEnd && !hadReachedLogEnd ? 1 : 0;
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

        /// <summary>Checks that the member gets every batch before the end of the log, and none after it.</summary>
        private void CheckLogEnd()
        {
            var end = _etcd._logEndRevision;
            var received = _machine.LastBatchRevision;
            var hasMissedBatch =
                _machine.HasReachedLogEnd
                && _etcd._keyValuesByKey.Values.Any(key => key.CreateRevision > received && key.CreateRevision < end);
            if (received > end || hasMissedBatch)
            {
                throw new InvariantViolationException(
                    "EtcdLogEnd",
                    $"M{_memberProcess.MemberId} has received revision {received}, but the log ends at {end}"
                );
            }
        }

        private void WriteNextBatch()
        {
            if (_machine.DequeueBatchToPut(_memberProcess.LocalMonotonicNow) is not var (name, value))
            {
                return;
            }

            if (_etcd._random.NextBool(0.05))
            {
                // A delayed attempt can arrive after its retry, after the key was trimmed, or after the process has
                // exited.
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
                    _machine.OnBatchStored();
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
        /// Renews the etcd lease, and reports the revision of this member's snapshot, so that older log keys can be
        /// deleted. Only the lease holder advances the cluster's shared clock.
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
                _etcd._snapshotRevisionByMember[_memberProcess.MemberIdWithGeneration] = _machine.GetCoveredRevision(
                    _etcd._logStartRevision
                );
                var configuration = _machine.Configuration ?? _memberProcess.Identity.Configuration!;
                var coverage = _etcd.ReadCoverage();
                _etcd.TrimKeysCoveredBySnapshots(configuration);
                return () =>
                {
                    _machine.ClusterClock.RecordObservedClusterTime(
                        clusterTimeMs,
                        requestedAt,
                        _memberProcess.LocalMonotonicNow
                    );
                    if (
                        holdsLease
                        && _etcd._clusterTimeMs == clusterTimeMs
                        && _machine.ClusterClock.EstimateClusterTimeMs(_memberProcess.LocalMonotonicNow)
                            is { } estimateMs
                    )
                    {
                        _machine.ClusterClock.RecordObservedClusterTime(
                            _etcd._clusterTimeMs = estimateMs,
                            _memberProcess.LocalMonotonicNow,
                            _memberProcess.LocalMonotonicNow
                        );
                    }

                    _memberProcess.PostInput(coverage.FindStateHolders(configuration));
                    if (_machine.ShouldSaveSnapshot(_etcd._logStartRevision))
                    {
                        _memberProcess.PostInput(new SnapshotDueInput());
                    }

                    WriteNextBatch();
                    _memberProcess.ScheduleAction(TimeSpan.FromSeconds(1), RenewLeaseAndSyncClusterState);
                };
            });

        private void PostInputsToMember()
        {
            _machine.InputsForMember.ForEach(_memberProcess.PostInput);
            _machine.InputsForMember.Clear();
        }
    }
}
