using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>The reasons why etcd cannot serve a member, from the most severe to the least severe.</summary>
internal enum EtcdProblem
{
    /// <summary>The member is about to stop.</summary>
    Fatal,

    /// <summary>etcd has recently rejected a call, for example because of the permissions of this member.</summary>
    CallsRejected,

    /// <summary>No quorum of etcd has answered for several seconds.</summary>
    Unreachable,

    /// <summary>The member is waiting to receive another member's snapshot.</summary>
    NotCaughtUp,

    /// <summary>etcd has raised its NOSPACE alarm, or its database exceeds the setting <c>etcd:maxBytes</c>.</summary>
    NoSpace,

    /// <summary>etcd rejects the current batch.</summary>
    PutRejected,
}

/// <summary>Collects a member's problems with etcd, and reports each change.</summary>
internal sealed partial class EtcdHealthTracker(MemberId member, Action<LogBackendHealth> report, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<EtcdProblem, string> _problems = [];
    private bool _isConnected;

    /// <summary>
    /// Records that the member has registered itself in etcd and has found no sign that etcd was rolled back.
    /// </summary>
    public void OnConnected()
    {
        lock (_lock)
        {
            _isConnected = true;
            ReportHealth();
        }
    }

    /// <summary>Records a problem and logs it, unless it is already known.</summary>
    public void Set(EtcdProblem problem, string reason)
    {
        lock (_lock)
        {
            var isKnown = _problems.TryGetValue(problem, out var knownReason);
            if (reason == knownReason)
            {
                return;
            }

            _problems[problem] = reason;
            ReportHealth();

            // Do not log a fatal error here, because the member logs that error when it stops. Log an outage only once,
            // even if its error text changes.
            if (problem != EtcdProblem.Fatal && !(isKnown && problem <= EtcdProblem.Unreachable))
            {
                var text = problem == EtcdProblem.CallsRejected ? $"{reason} The member keeps retrying." : reason;
                LogProblem(logger, member.Value, text);
            }
        }
    }

    /// <summary>Clears a problem. Returns whether the problem had been recorded.</summary>
    public bool Clear(EtcdProblem problem)
    {
        lock (_lock)
        {
            if (!_problems.Remove(problem))
            {
                return false;
            }

            ReportHealth();
            return true;
        }
    }

    private void ReportHealth()
    {
        var outage = FindWorstProblem(upTo: EtcdProblem.Unreachable)
            ?? (_isConnected ? null : FindWorstProblem(upTo: EtcdProblem.NoSpace) ?? EtcdLogBackend.ConnectingMessage);
        var health = new LogBackendHealth(
            outage,
            CommandRejection: FindWorstProblem(upTo: EtcdProblem.PutRejected),
            ReadRejection: FindWorstProblem(upTo: _isConnected ? EtcdProblem.NotCaughtUp : EtcdProblem.NoSpace)
        );
        report(health);
    }

    private string? FindWorstProblem(EtcdProblem upTo) =>
        _problems.FirstOrDefault(problem => problem.Key <= upTo).Value;

    [LoggerMessage(EventId = 62, Level = LogLevel.Warning, Message = "Member {Member}: {Reason}")]
    public static partial void LogProblem(ILogger log, int member, string reason);
}
