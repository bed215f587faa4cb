namespace Ordo.Client;

/// <summary>The position of a reader. An offset converts to a cursor.</summary>
/// <param name="Offset">The offset of the next message, or 0 for the oldest retained message.</param>
/// <param name="TopicId">
/// The ID of the topic that the offset belongs to. A topic that is deleted and created again gets a new ID, so an old
/// cursor is then rejected. Use null to skip this check.
/// </param>
public readonly record struct TopicCursor(long Offset, long? TopicId = null)
{
    /// <summary>
    /// Creates a cursor from an offset alone. Such a cursor cannot detect that the topic was recreated.
    /// </summary>
    /// <param name="offset">The offset of the next message.</param>
    /// <returns>The cursor.</returns>
    public static implicit operator TopicCursor(long offset) => FromInt64(offset);

    /// <summary>
    /// Creates a cursor from an offset alone. Such a cursor cannot detect that the topic was recreated.
    /// </summary>
    /// <param name="offset">The offset of the next message.</param>
    /// <returns>The cursor.</returns>
    public static TopicCursor FromInt64(long offset) => new(offset);
}
