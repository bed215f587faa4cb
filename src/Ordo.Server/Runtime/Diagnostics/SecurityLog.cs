using System.Net;
using System.Text.Encodings.Web;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Ordo.Shared;

namespace Ordo.Server.Runtime;

/// <summary>Who has sent a request, and through which front end.</summary>
/// <param name="Subject">The subject of the user's JSON Web Token, or null.</param>
internal readonly record struct RequestSource(string User, string Api, IPAddress? Address, string? Subject = null);

/// <summary>
/// Logs the requests that matter for security, but leave no record in the replicated audit log. It also logs the
/// requests and connections that end without a response that names the cause.
/// </summary>
internal sealed partial class SecurityLog
{
    public const string Category = "Ordo.Security";

    /// <summary>Stands for a client whose credentials identify no user. No user name has parentheses.</summary>
    public const string UnknownUser = "(unknown)";

    private const string Success = "ok";
    private const int MaxQueuedLines = 1000;
    private const int MaxKinds = 10_000;
    private const int MaxReasonLength = 300;

    private readonly ILogger _log;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();

    /// <summary>Each kind has its own limit, so that a flood of one kind cannot hide another.</summary>
    private readonly Dictionary<(string User, string Action, string Cause), Kind> _kinds = [];

    /// <summary>A logger blocks while its output is slow, so requests never call it themselves.</summary>
    private readonly Channel<Line> _lines = Channel.CreateBounded<Line>(MaxQueuedLines);

    public SecurityLog(ILogger log, TimeProvider clock)
    {
        (_log, _clock) = (log, clock);
        _ = Task.Run(WriteLinesAsync);
    }

    /// <summary>Queues a line or counts it as suppressed. Only failures are throttled.</summary>
    /// <param name="action">One of a fixed set of names, such as that of an rpc. It is never a client's text.</param>
    /// <param name="reason">The error message. It may contain a client's text, but no secrets.</param>
    public void Write(RequestSource source, string action, OrdoErrorCode? error, string reason)
    {
        var outcome = error is { } code ? ErrorTable.Get(code).WireCode : Success;
        Enqueue(source, action, outcome, cause: outcome, reason);
    }

    /// <summary>Logs a request or a connection that has ended without a response that names the cause.</summary>
    /// <param name="reason">A client's text may appear only after the <see cref="LogThrottle.GetCause"/>.</param>
    public void WriteDrop(RequestSource source, string reason) =>
        Enqueue(source, action: "-", outcome: "dropped", LogThrottle.GetCause(reason), reason);

    private void Enqueue(RequestSource source, string action, string outcome, string cause, string reason)
    {
        reason = reason.Length > MaxReasonLength ? $"{reason[..MaxReasonLength]}…" : reason;
        var key = (source.User, action, cause);
        lock (_lock)
        {
            if (_kinds.Count == MaxKinds)
            {
                _kinds.Clear();
            }

            if (!_kinds.TryGetValue(key, out var kind))
            {
                _kinds[key] = kind = new Kind(new LogThrottle(_clock));
            }

            var isAllowed =
                outcome == Success || kind.Throttle.TryAcquireLogPermit($"{source.Address} {source.Subject} {reason}");
            var isQueued = isAllowed && _lines.Writer.TryWrite(new(source, action, outcome, reason, kind.Suppressed));
            kind.Suppressed = isQueued ? 0 : kind.Suppressed + 1;
        }
    }

    private async Task WriteLinesAsync()
    {
        await foreach (var (source, action, outcome, reason, suppressed) in _lines.Reader.ReadAllAsync())
        {
            var address = source.Address?.ToString() ?? "-";

            // Escaping keeps a client from forging a field or a line.
            var escapedReason = JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(reason);
            var subject = JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(source.Subject ?? "");
            LogRequest(source.User, action, outcome, source.Api, address, suppressed, subject, escapedReason);
        }
    }

    [LoggerMessage(
        EventId = 1,
        Level = LogLevel.Information,
        Message = "Request: user={User} action={Action} outcome={Outcome} api={Api} address={Address} "
            + "suppressed={Suppressed} subject=\"{Subject}\" reason=\"{Reason}\""
    )]
    private partial void LogRequest(
        string user,
        string action,
        string outcome,
        string api,
        string address,
        long suppressed,
        string subject,
        string reason
    );

    private sealed record Kind(LogThrottle Throttle)
    {
        public long Suppressed { get; set; }
    }

    private sealed record Line(RequestSource Source, string Action, string Outcome, string Reason, long Suppressed);
}
