namespace Ordo.EntityFrameworkCore;

/// <summary>The row that lists the documents of one sequence whose numbers are being requested.</summary>
/// <remarks>
/// <c>HasOrdoNumber</c> adds this entity to the model, with the table <c>OrdoBatches</c>. You may map it to another
/// table or schema. Only the package reads and writes it, and never in the application's transactions. The class is
/// not sealed, because a model with proxies requires that of every entity.
/// </remarks>
public class NumberingBatch
{
    /// <summary>Gets or sets the name of the sequence.</summary>
    public required string Sequence { get; set; }

    /// <summary>Gets or sets the idempotency keys, separated by spaces, or null if no batch is open.</summary>
    public string? Keys { get; set; }

    /// <summary>Gets or sets the concurrency token, in microseconds since 1970. Every change increases it.</summary>
    public long Timestamp { get; set; }

    internal List<Guid> ParseKeys() => [.. Keys?.Split(' ').Select(Guid.Parse) ?? []];

    internal long AdvanceTimestamp(long now) => Timestamp = Math.Max(Timestamp + 1, now);
}
