using System.Globalization;

namespace Ordo.Client;

/// <summary>A condition on a write. The write is applied only if this token still holds this lock.</summary>
/// <remarks>
/// Otherwise, the write fails with <see cref="OrdoErrorCode.StaleFencingToken"/>. A retry with the idempotency key of a
/// write that has succeeded gets the stored result, even if the lock has been lost since.
/// </remarks>
public sealed record LockFence
{
    /// <summary>Creates a condition, for example from values that another process has passed on.</summary>
    /// <param name="lockName">The name of the lock.</param>
    /// <param name="token">The fencing token of one acquisition.</param>
    public LockFence(string lockName, long token)
    {
        LockName = lockName;
        Token = token;
    }

    /// <summary>The name of the lock.</summary>
    public string LockName { get; init; }

    /// <summary>The fencing token of one acquisition.</summary>
    public long Token { get; init; }

    /// <summary>Formats the condition for the HTTP header <c>Ordo-Fence</c>.</summary>
    /// <returns>The text <c>NAME=TOKEN</c>.</returns>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{LockName}={Token}");
}
