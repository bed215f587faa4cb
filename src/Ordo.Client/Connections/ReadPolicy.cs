namespace Ordo.Client.Connections;

/// <summary>How long one read may take, and what its reply shows.</summary>
/// <param name="Deadline">When the call fails, in <see cref="ClientSettings.ElapsedSinceCreation"/>.</param>
/// <param name="AttemptTimeout">
/// How long a live member may take. If it is infinite, not even the deadline ends an attempt.
/// </param>
internal readonly record struct ReadPolicy(TimeSpan Deadline, TimeSpan AttemptTimeout)
{
    /// <summary>Whether to give up as soon as all known members have failed.</summary>
    public bool FailsFast { get; init; }

    /// <summary>Whether a member answers without a quorum. A reply then does not prove that it is healthy.</summary>
    public bool IsLocalRead { get; init; }

    /// <summary>Whether the call waits for a change, which a member without a quorum would not see.</summary>
    public bool IsWatch { get; init; }

    /// <summary>
    /// Whether a successful attempt leaves a response stream open. When that stream ends, the caller must call
    /// <see cref="MemberChannel.EndLongCall"/>.
    /// </summary>
    public bool IsStream { get; init; }
}
