using System.Net;
using System.Text.Encodings.Web;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace Ordo.Server.Runtime;

/// <summary>What an administrative request applies to.</summary>
/// <param name="Target">The name of a resource, a user or a member. Empty for the whole cluster.</param>
/// <param name="Details">The arguments of the request. They must not include secrets or stored data.</param>
internal sealed record AuditSubject(string Target, string Details = "")
{
    /// <summary>A request whose JSON becomes the details, once its outcome is known.</summary>
    public IMessage? Request { get; init; }
}

/// <summary>An administrative request that has ended.</summary>
/// <param name="Action">The name of the rpc, such as <c>DeleteSequence</c>.</param>
/// <param name="Outcome">Either <c>ok</c> or an error code.</param>
/// <param name="MayHaveTakenEffect">If true, the entry is never truncated or omitted.</param>
/// <param name="Api">The front end that received the request.</param>
/// <param name="Address">The client's address, or null for an in-process call.</param>
internal sealed record AuditEntry(
    string User,
    string Action,
    AuditSubject Subject,
    string Outcome,
    bool MayHaveTakenEffect,
    string Api,
    IPAddress? Address
);

/// <summary>Writes one structured log entry for each administrative request that this member has handled.</summary>
#pragma warning disable CA1001 // The semaphore owns no handle, and requests can end after the member has stopped.
internal sealed partial class AuditLog(ILogger log, int member, TimeProvider clock)
#pragma warning restore CA1001
{
    public const string Category = "Ordo.Audit";

    // Any user can send large requests that are rejected. These limits keep such requests from flooding the log.
    private const int MaxRejectionsPerUserAndSecond = 10;
    private const int MaxRejectedTextLength = 200;

    /// <summary>
    /// A logger blocks when its output is slow. Writing one entry at a time makes the other requests wait without
    /// occupying the threads that the member needs.
    /// </summary>
    private readonly SemaphoreSlim _writer = new(1);

    private readonly Dictionary<string, int> _rejectionsByUser = [];
    private long _secondStartedAt = clock.GetTimestamp();

    public async Task WriteAsync(AuditEntry entry)
    {
        // Leave the caller's flow, so that a blocked logger does not occupy one of the workers that all flows share.
        await _writer.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            if (entry.MayHaveTakenEffect || IsRejectionWithinLimit(entry.User))
            {
                var maxLength = entry.MayHaveTakenEffect ? int.MaxValue : MaxRejectedTextLength;
                var target = Escape(entry.Subject.Target, maxLength);
                var details = Escape(entry.Subject.Details, maxLength);
                var address = entry.Address?.ToString() ?? "-";
                LogAction(entry.User, entry.Action, entry.Outcome, entry.Api, address, member, target, details);
            }
        }
        finally
        {
            _writer.Release();
        }
    }

    /// <summary>Escapes a client's text as in a JSON string, so that it cannot forge a field or an entry.</summary>
    private static string Escape(string text, int maxLength) =>
        JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text.Length > maxLength ? $"{text[..maxLength]}…" : text);

    private bool IsRejectionWithinLimit(string user)
    {
        if (clock.GetElapsedTime(_secondStartedAt) >= TimeSpan.FromSeconds(1))
        {
            _secondStartedAt = clock.GetTimestamp();
            _rejectionsByUser.Clear();
        }

        var count = _rejectionsByUser.GetValueOrDefault(user) + 1;
        _rejectionsByUser[user] = count;
        if (count == MaxRejectionsPerUserAndSecond + 1)
        {
            LogRejectionsOmitted(user);
        }

        return count <= MaxRejectionsPerUserAndSecond;
    }

    [LoggerMessage(
        EventId = 2,
        Level = LogLevel.Information,
        Message = "Audit: user={User} has further rejected requests in this second, which are not recorded."
    )]
    private partial void LogRejectionsOmitted(string user);

    [LoggerMessage(
        EventId = 1,
        EventName = "AdministrativeAction",
        Level = LogLevel.Information,
        Message = "Audit: user={User} action={Action} outcome={Outcome} api={Api} address={Address} member={Member} "
            + "target=\"{Target}\" details=\"{Details}\""
    )]
    private partial void LogAction(
        string user,
        string action,
        string outcome,
        string api,
        string address,
        int member,
        string target,
        string details
    );
}
