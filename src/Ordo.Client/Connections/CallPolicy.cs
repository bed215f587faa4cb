namespace Ordo.Client.Connections;

/// <summary>How long one call may take, and when it may be sent again.</summary>
/// <param name="Deadline">When the call fails, in <see cref="ClientSettings.ElapsedSinceCreation"/>.</param>
/// <param name="AttemptTimeout">
/// How long a live member may take. If it is infinite, not even the deadline ends an attempt.
/// </param>
internal readonly record struct CallPolicy(TimeSpan Deadline, TimeSpan AttemptTimeout)
{
    /// <summary>Called for each failed or abandoned attempt. It throws if the request must not be resent.</summary>
    public Action<MemberCallException>? OnFailure { get; init; }

    /// <summary>Whether to give up as soon as all known members have failed.</summary>
    public bool FailsFast { get; init; }

    /// <summary>Whether a member answers without a quorum. A reply then does not prove that it is healthy.</summary>
    public bool IsLocalRead { get; init; }

    /// <summary>Whether the call waits for a change, which a member without a quorum would not see.</summary>
    public bool IsWatch { get; init; }
}
