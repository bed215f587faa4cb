using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Shared;

namespace Ordo.Server.Runtime;

/// <summary>Logs what changes in a running member: its role, and the health of its log and history.</summary>
internal sealed partial class StatusChangeLog(OrdoMemberOptions options, MemberMetrics metrics, ILogger log)
{
    private readonly LogThrottle _lowSpaceThrottle = new(options.Clock);
    private (LogStatus Status, bool IsAvailable)? _lastLogged;
    private bool _wasStalled;
    private (bool IsDamaged, bool IsAwaitingRepair) _lastHistory;
    private bool _hasLoggedLowSpace;
    private int? _lastFeatureLevel;

    /// <summary>
    /// Logs what changed in the last iteration of the event loop. Returns whether the member's role or the log's
    /// availability has changed.
    /// </summary>
    public bool LogChanges(Member member)
    {
        LogHistoryChanges(member);
        LogDiskSpaceChanges(member);
        LogFeatureLevelChanges(member.State.ClusterFeatureLevel);
        var status = member.LogBackend.Status;
        var health = member.LogBackend.Health;
        if (health.IsStalled && !_wasStalled)
        {
            LogDiskStalled(options.MemberId);
        }

        _wasStalled = health.IsStalled;
        var isAvailable = health.IsAvailable;
        if (
            _lastLogged is var (last, wasAvailable)
            && (last.Role, last.Leader, last.Term, wasAvailable)
                == (status.Role, status.Leader, status.Term, isAvailable)
        )
        {
            return false;
        }

        var previousLeader = _lastLogged?.Status.Leader ?? default;
        _lastLogged = (status, isAvailable);
        if (!status.Leader.IsNone)
        {
            LogRoleChanged(options.MemberId, status.Role, status.Term.Value, status.Leader.Value);
        }
        else if (!previousLeader.IsNone)
        {
            LogAwaitingLeader(options.MemberId, previousLeader.Value, status.Term.Value);
        }
        else if (isAvailable)
        {
            var endpoints = string.Join(", ", options.LogBackend.Endpoints);
            LogBackendAvailable(options.MemberId, options.LogBackend.Factory.Name, endpoints);
        }
        else
        {
            LogNoLeader(options.MemberId, status.Role, status.Term.Value);
        }

        return true;
    }

    /// <summary>Says what to do if the history can be neither read again nor copied from another member.</summary>
    private static string DescribeLastResort(ClusterConfiguration configuration)
    {
        var standbys = configuration.Members.Where(entry => !entry.ShouldBeVoter).Select(entry => entry.Id.Value);
        return standbys.Any()
            ? $"If no voter recovers, make sure that the standby or learner (member {string.Join(" or ", standbys)}) "
                + "is running, or run 'ordo cluster recover' on its data. It probably has newer numbers than a backup."
            : "If no member recovers, keep the data directory, and restore a backup.";
    }

    private void LogFeatureLevelChanges(int level)
    {
        if (level > _lastFeatureLevel)
        {
            LogFeatureLevelRaised(options.MemberId, level);
        }

        _lastFeatureLevel = level;
    }

    private void LogHistoryChanges(Member member)
    {
        var history = (IsDamaged: member.HistoryDamage is not null, member.IsAwaitingRepair);
        if (history == _lastHistory)
        {
            return;
        }

        _lastHistory = history;
        if (member.HistoryDamage is not { } damage)
        {
            LogHistoryRepaired(options.MemberId);
            return;
        }

        if (member.IsAwaitingRepair)
        {
            metrics.RecordCorruptionRepair();
        }

        var consequence = member.IsAwaitingRepair
            ? "This member rejects requests until it has copied the history from another member, or can read its own "
                + "files again."
            : "This member is the only voter, and continues until a command needs the damaged part. Export the "
                + "registers now.";
        LogHistoryDamaged(options.MemberId, damage, consequence, DescribeLastResort(member.NewestConfiguration));
    }

    /// <remarks>
    /// Under a flood of messages, space becomes low every few seconds. Only some of these times are logged.
    /// </remarks>
    private void LogDiskSpaceChanges(Member member)
    {
        if (member.IsDiskSpaceLow && !_hasLoggedLowSpace && _lowSpaceThrottle.TryAcquireLogPermit("low"))
        {
            _hasLoggedLowSpace = true;
            LogDiskSpaceLow(options.MemberId, member.DiskReserveBytes >> 20);
        }
        else if (!member.IsDiskSpaceLow && _hasLoggedLowSpace)
        {
            _hasLoggedLowSpace = false;
            LogDiskSpaceRecovered(options.MemberId);
        }
    }

    [LoggerMessage(
        EventId = 11,
        Level = LogLevel.Information,
        Message = "Member {Member}: {Role} in term {Term}, the leader is {Leader}."
    )]
    private partial void LogRoleChanged(int member, ConsensusRole role, long term, int leader);

    [LoggerMessage(
        EventId = 12,
        Level = LogLevel.Debug,
        Message = "Member {Member}: {Role} in term {Term}, without a leader."
    )]
    private partial void LogNoLeader(int member, ConsensusRole role, long term);

    [LoggerMessage(
        EventId = 13,
        Level = LogLevel.Information,
        Message = "Member {Member}: Waiting for a successor to leader {Leader} in term {Term}."
    )]
    private partial void LogAwaitingLeader(int member, int leader, long term);

    [LoggerMessage(
        EventId = 14,
        Level = LogLevel.Warning,
        Message = "Member {Member}: A flush of the log has stalled. Until it completes, this member rejects requests "
            + "and leaves the leadership to others. Check the disk."
    )]
    private partial void LogDiskStalled(int member);

    [LoggerMessage(
        EventId = 29,
        Level = LogLevel.Error,
        Message = "Member {Member}: The history is damaged. {Damage} {Consequence} Check the disk. {LastResort}"
    )]
    private partial void LogHistoryDamaged(int member, string damage, string consequence, string lastResort);

    [LoggerMessage(
        EventId = 91,
        Level = LogLevel.Information,
        Message = "Member {Member}: Repaired the history with another member's copy."
    )]
    private partial void LogHistoryRepaired(int member);

    [LoggerMessage(
        EventId = 92,
        Level = LogLevel.Warning,
        Message = "Member {Member}: Disk space is low. Less than {ReserveMebibytes} MiB is free, which a snapshot and "
            + "a compaction need to reclaim space. Meanwhile, the cluster rejects messages and large nodes, unless "
            + "this member is a learner. If this lasts, trim topics or enlarge the volume."
    )]
    private partial void LogDiskSpaceLow(int member, long reserveMebibytes);

    [LoggerMessage(
        EventId = 93,
        Level = LogLevel.Information,
        Message = "Member {Member}: Disk space is no longer low."
    )]
    private partial void LogDiskSpaceRecovered(int member);

    [LoggerMessage(
        EventId = 94,
        Level = LogLevel.Information,
        Message = "Member {Member}: Reached feature level {Level}. Versions without that level can no longer run here."
    )]
    private partial void LogFeatureLevelRaised(int member, int level);

    [LoggerMessage(
        EventId = 28,
        Level = LogLevel.Information,
        Message = "Member {Member}: connected to {Backend} at {Endpoints}."
    )]
    private partial void LogBackendAvailable(int member, string backend, string endpoints);
}
