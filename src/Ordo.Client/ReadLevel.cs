namespace Ordo.Client;

/// <summary>The consistency of a read.</summary>
public enum ReadLevel
{
    /// <summary>The read reflects every write that was acknowledged before it began. It requires a quorum.</summary>
    Linearizable = 0,

    /// <summary>The read returns the state of one member immediately, even without a leader.</summary>
    /// <remarks>
    /// The state can be stale, but it is never older than what this client has received from the same member.
    /// </remarks>
    Local = 1,
}
