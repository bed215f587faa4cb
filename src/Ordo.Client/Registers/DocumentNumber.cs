namespace Ordo.Client;

/// <summary>A number that a sequence with a format has issued.</summary>
public sealed record DocumentNumber
{
    /// <summary>The text, such as <c>INV-2026-00017</c>.</summary>
    public required string Number { get; init; }

    /// <summary>The ID within the period and series, such as 17.</summary>
    public long Id { get; init; }

    /// <summary>
    /// The date that the document must show. In a chronological register, it can be later than the requested one.
    /// </summary>
    public DateOnly Date { get; init; }

    /// <summary>The series, or null if the format has none.</summary>
    public string? Series { get; init; }

    /// <inheritdoc cref="IdRange.Replayed"/>
    public bool Replayed { get; init; }

    /// <inheritdoc cref="IdRange.KeyRetentionEndsAt"/>
    public DateTimeOffset? KeyRetentionEndsAt { get; init; }

    /// <summary>Compares two results. A replayed result equals the original.</summary>
    /// <param name="other">The other result.</param>
    /// <returns>Whether they are equal, ignoring <see cref="Replayed"/> and <see cref="KeyRetentionEndsAt"/>.</returns>
    public bool Equals(DocumentNumber? other) =>
        other is not null && Number == other.Number && Id == other.Id && Date == other.Date && Series == other.Series;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Number, Id, Date, Series);

    /// <summary>Returns the text of the number.</summary>
    /// <returns><see cref="Number"/>.</returns>
    public override string ToString() => Number;
}
