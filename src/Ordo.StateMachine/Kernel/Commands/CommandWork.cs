namespace Ordo.StateMachine;

/// <summary>
/// Typical costs, from which commands compute <see cref="Command.EstimateWork"/>. One unit is roughly a nanosecond of
/// CPU time.
/// </summary>
/// <remarks><see cref="OrdoState.WorkDone"/> counts the actual work in the same unit.</remarks>
public static class CommandWork
{
    /// <summary>A command that changes a few small records.</summary>
    public const long Simple = 5_000;

    /// <summary>One of many similar items in a command, such as a message or a formatted number.</summary>
    public const long PerItem = 1_000;

    /// <summary>A change to a sorted index, such as adding or removing a lock or a node of the tree.</summary>
    public const long IndexChange = 15_000;

    /// <summary>A command that may visit about a thousand small records.</summary>
    public const long Moderate = 250_000;

    /// <summary>A command whose work is large or unknown. A member proposes such commands one at a time.</summary>
    public const long Expensive = 20_000_000;

    /// <summary>Returns the work of replicating, storing and applying data that a command carries.</summary>
    public static long ForPayload(long bytes) => bytes * 8;

    /// <summary>
    /// Returns the further work for payload that is text. Unlike other data, text is decoded into strings of twice its
    /// size, is validated, and can be quoted in an error.
    /// </summary>
    public static long ForText(long length) => length * 32;

    /// <summary>Returns the work of hashing or copying data that is already in the state.</summary>
    public static long ForStoredData(long bytes) => bytes;
}
