using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>What a <see cref="WriteMachine{TConnection}"/> needs to know about its client.</summary>
/// <param name="CreateNonce">Returns a random number for <see cref="SessionRequest.Nonce"/>.</param>
internal sealed record WriteSettings(TimeSpan StallTimeout, RetryPolicy RetryPolicy, Func<ulong> CreateNonce)
{
    /// <inheritdoc cref="Connections.SilentMemberRule.MinSilence"/>
    public TimeSpan MinSilence { get; init; } = Connections.SilentMemberRule.MinSilence;

    /// <summary>Whether there are other members to use. An embedded client has none.</summary>
    public bool CanFailOver { get; init; } = true;

    /// <summary>Whether a new call or stream may have a newer token than the one that a member has rejected.</summary>
    public bool CanTokenChange { get; init; }
}

/// <summary>One attempt of a write as a unary call.</summary>
/// <param name="Session">The value for the request's <c>session</c> field, or null if it has no session.</param>
/// <param name="Timeout">How long the driver waits for the reply.</param>
internal sealed record WriteCall<TConnection>(
    Batch Batch,
    SessionRequest? Session,
    TConnection Connection,
    TimeSpan SentAt,
    TimeSpan Timeout,
    bool IsRetry
);

/// <summary>What the driver of a <see cref="WriteMachine{TConnection}"/> must do, besides sending.</summary>
internal sealed class WriteEffects<TConnection>
    where TConnection : class
{
    /// <summary>The callers to resume. Each has its result or its failure.</summary>
    public List<WaitingCaller> EndedCallers { get; private set; } = [];

    /// <summary>The connections to close. The next connection should go to another member.</summary>
    public List<(TConnection Connection, string Reason)> FailedConnections { get; } = [];

    /// <summary>The connections to check with the <see cref="Connections.SilentMemberRule"/>.</summary>
    public List<TConnection> SilentConnections { get; } = [];

    /// <summary>A connection whose member has just completed a write, or null.</summary>
    public TConnection? WorkingConnection { get; set; }

    /// <summary>A request to send once, without regard to its outcome, or null.</summary>
    public AcknowledgeResponsesRequest? Acknowledgment { get; set; }

    /// <summary>Makes the object reusable. A list of callers is left to the thread that resumes them.</summary>
    public void Clear()
    {
        if (EndedCallers.Count > 0)
        {
            EndedCallers = [];
        }

        FailedConnections.Clear();
        SilentConnections.Clear();
        WorkingConnection = null;
        Acknowledgment = null;
    }
}
