using Ordo.Client.Connections;

namespace Ordo.Client.Requests;

// Decides when the client leaves a member that cannot write, or that has stopped answering.
internal sealed partial class WriteMachine<TConnection>
{
    /// <summary>Each failover without a success doubles the wait before the next, from 100 ms up to 1.6 s.</summary>
    private const int MaxFailoverDoublings = 4;

    /// <summary>The slowest upload that does not look like a stall, which is about 1 Mbit/s.</summary>
    private const int MinUploadBytesPerSecond = 128 * 1024;

    private FailureStreak _failures;
    private TConnection? _failingConnection;
    private int _failoverCountSinceSuccess;

    /// <summary>When the stream has last received a frame, or has begun to wait for one.</summary>
    private TimeSpan _streamSilentSince;
    private TimeSpan _nextInquiryAt;

    /// <summary>What replies show about the member that has sent them.</summary>
    [Flags]
    private enum MemberEvidence
    {
        None = 0,
        CanWrite = 1,
        IsUnavailable = 2,
    }

    /// <remarks>
    /// A rejection that a session stores comes from the state machine, so the member has written the request to the
    /// log. A member can give the other rejections without writing, for example with a full disk.
    /// </remarks>
    private static MemberEvidence GetEvidence(OrdoErrorCode? code) =>
        code switch
        {
            null => MemberEvidence.CanWrite,
            OrdoErrorCode.Unavailable or OrdoErrorCode.OutcomeUnknown => MemberEvidence.IsUnavailable,
            _ => ErrorTable.Get(code.Value).IsStoredInSession ? MemberEvidence.CanWrite : MemberEvidence.None,
        };

    /// <summary>
    /// Leaves a member whose writes keep failing. Reads play no part, because they can work nevertheless.
    /// </summary>
    private void RecordEvidence(TConnection connection, MemberEvidence evidence)
    {
        if (connection != _failingConnection)
        {
            (_failingConnection, _failures) = (connection, default);
        }

        if (evidence.HasFlag(MemberEvidence.CanWrite))
        {
            (_failures, _failoverCountSinceSuccess) = (default, 0);
            _effects.WorkingConnection = connection;
        }
        else if (evidence.HasFlag(MemberEvidence.IsUnavailable) && settings.CanFailOver)
        {
            // If no member can write, changing members ever more slowly keeps the client's reads and watches working.
            _failures = _failures.Add(_now);
            var factor = 1 << Math.Min(_failoverCountSinceSuccess, MaxFailoverDoublings);
            if (_failures.HasLasted(factor * FailureStreak.MinDuration, _now))
            {
                _failures = default;
                _failoverCountSinceSuccess++;
                _effects.FailedConnections.Add((connection, FailureStreak.Description));
            }
        }
    }

    /// <summary>Reports the members that owe a reply and have been silent for a while.</summary>
    /// <remarks>
    /// After a short silence, the driver asks the other members whether the cluster has left that member. Only the
    /// much longer stall timeout makes the client leave on its own. A unary call has that timeout in its attempt.
    /// </remarks>
    private void CheckForSilence()
    {
        var waits = _callsInFlight.Values.Select(call => (call.Connection, Silence: _now - call.SentAt));
        if (_unansweredItemCount > 0)
        {
            var silence = _now - _streamSilentSince;
            waits = waits.Append((_streamConnection!, silence));
            if (silence >= GetStallTimeout(_window.RequestBytes))
            {
                _effects.FailedConnections.Add((_streamConnection!, "The member has stopped responding."));
            }
        }

        if (_now < _nextInquiryAt || !settings.CanFailOver)
        {
            return;
        }

        var silent = waits.Where(wait => wait.Silence >= settings.MinSilence).ToList();
        if (silent.Count > 0)
        {
            _effects.SilentConnections.AddRange(silent.Select(wait => wait.Connection).Distinct());
            _nextInquiryAt = _now + SilentMemberRule.GetInquiryInterval(silent.Min(wait => wait.Silence));
        }
    }

    /// <summary>Returns how long a member may be silent while the client is sending this much to it.</summary>
    /// <remarks>
    /// A member has nothing to say until a request has arrived completely. It then replies to that request, so the
    /// allowance never has to cover more than the largest one.
    /// </remarks>
    private TimeSpan GetStallTimeout(int pendingBytes)
    {
        var uploadSeconds = Math.Min(pendingBytes, ProtocolLimits.MaxRequestBytes) / MinUploadBytesPerSecond;
        return settings.StallTimeout + TimeSpan.FromSeconds(uploadSeconds);
    }
}
