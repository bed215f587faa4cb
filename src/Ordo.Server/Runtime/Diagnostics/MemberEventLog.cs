using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>Logs what changes in a running member: its role, and the health of its log and history.</summary>
internal sealed partial class MemberEventLog(MemberHostOptions options, MemberMetrics metrics, ILogger log)
{
    private (LogStatus Status, bool IsAvailable)? _lastLogged;
    private bool _wasStalled;
    private bool _wasHistoryDamaged;

    /// <summary>
    /// Logs what changed in the last iteration of the event loop. Returns whether the member's role or the log's
    /// availability has changed.
    /// </summary>
    public bool LogChanges(Member member)
    {
        if (member.HistoryDamage is { } damage && !_wasHistoryDamaged)
        {
            var consequence = member.IsAwaitingRepair
                ? "This member rejects requests until it has copied the history from another member. Check the disk."
                : "No other voter has a copy, so this member may stop. Export the registers, and restore a backup.";
            if (member.IsAwaitingRepair)
            {
                metrics.RecordCorruptionRepair();
            }

            LogHistoryDamaged(options.SelfId, damage, consequence);
        }

        _wasHistoryDamaged = member.HistoryDamage is not null;
        var status = member.LogBackend.Status;
        var health = member.LogBackend.Health;
        if (health.IsStalled && !_wasStalled)
        {
            LogDiskStalled(options.SelfId);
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
            LogRoleChanged(options.SelfId, status.Role, status.Term.Value, status.Leader.Value);
        }
        else if (!previousLeader.IsNone)
        {
            LogAwaitingLeader(options.SelfId, previousLeader.Value, status.Term.Value);
        }
        else if (isAvailable)
        {
            var endpoints = string.Join(", ", options.LogBackend.Endpoints);
            LogBackendAvailable(options.SelfId, options.LogBackend.Factory.Name, endpoints);
        }
        else
        {
            LogNoLeader(options.SelfId, status.Role, status.Term.Value);
        }

        return true;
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
        Message = "Member {Member}: The history is damaged. {Damage} {Consequence}"
    )]
    private partial void LogHistoryDamaged(int member, string damage, string consequence);

    [LoggerMessage(
        EventId = 28,
        Level = LogLevel.Information,
        Message = "Member {Member}: connected to {Backend} at {Endpoints}."
    )]
    private partial void LogBackendAvailable(int member, string backend, string endpoints);
}
