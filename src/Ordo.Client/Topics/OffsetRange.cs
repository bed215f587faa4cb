namespace Ordo.Client;

/// <summary>The consecutive offsets of messages that were published together.</summary>
/// <param name="First">The offset of the first message.</param>
/// <param name="Last">The offset of the last message.</param>
public readonly record struct OffsetRange(long First, long Last)
{
    /// <inheritdoc cref="IdRange.Replayed"/>
    public bool Replayed { get; init; }

    /// <inheritdoc cref="IdRange.KeyRetentionEndsAt"/>
    public DateTimeOffset? KeyRetentionEndsAt { get; init; }

    /// <summary>Gets the number of messages.</summary>
    public int Count => (int)(Last - First + 1);

    /// <summary>Compares two results. A replayed result equals the original.</summary>
    /// <param name="other">The other result.</param>
    /// <returns>Whether they are equal, ignoring <see cref="Replayed"/> and <see cref="KeyRetentionEndsAt"/>.</returns>
    public bool Equals(OffsetRange other) => First == other.First && Last == other.Last;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(First, Last);
}
