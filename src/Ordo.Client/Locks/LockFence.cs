using System.Globalization;

namespace Ordo.Client;

/// <summary>A condition on a write. The write is applied only if this token still holds this lock.</summary>
/// <remarks>
/// Otherwise, the write fails with <see cref="OrdoErrorCode.StaleFencingToken"/>. A retry with the idempotency key of a
/// write that has succeeded gets the stored result, even if the lock has been lost since.
/// </remarks>
/// <param name="LockName">The name of the lock.</param>
/// <param name="Token">The fencing token of one acquisition.</param>
public sealed record LockFence(string LockName, long Token)
{
    /// <summary>Formats the condition for the HTTP header <c>Ordo-Fence</c>.</summary>
    /// <returns>The text <c>NAME=TOKEN</c>.</returns>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{LockName}={Token}");
}
