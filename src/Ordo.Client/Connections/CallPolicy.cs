namespace Ordo.Client.Connections;

/// <summary>How long one call may take, and when it may be sent again.</summary>
/// <param name="Deadline">When the call fails, in <see cref="ClientSettings.ElapsedSinceCreation"/>.</param>
/// <param name="AttemptTimeout">
/// How long a live member may take. If it is infinite, not even the deadline ends an attempt.
/// </param>
internal readonly record struct CallPolicy(TimeSpan Deadline, TimeSpan AttemptTimeout)
{
    public CallKind Kind { get; init; }

    /// <summary>Whether to give up as soon as all known members have failed.</summary>
    public bool FailsFast { get; init; }

    /// <summary>Whether a member answers without a quorum. A reply then does not prove that it is healthy.</summary>
    public bool IsLocalRead { get; init; }

    /// <summary>Whether the call waits for a change, which a member without a quorum would not see.</summary>
    public bool IsWatch { get; init; }
}

/// <summary>What a second copy of a request would do, which decides whether the client may resend it.</summary>
internal enum CallKind
{
    /// <summary>A read, or a request whose effect does not matter to a caller who gets an error.</summary>
    Read,

    /// <summary>The cluster recognizes a copy by its number in the client session.</summary>
    SessionWrite,

    /// <summary>A copy is harmless.</summary>
    IdempotentWrite,

    /// <summary>A copy would take effect again, so the write is resent only if it certainly had no effect.</summary>
    UnrepeatableWrite,
}
