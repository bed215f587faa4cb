namespace Ordo.Client;

/// <summary>The children of a node.</summary>
public sealed record NodeChildren
{
    /// <summary>The names without the parent's path, in ordinal order.</summary>
    public IReadOnlyList<string> Children { get; init; } = [];

    /// <summary>The log position of the read. A recursive watch from it reports every later change.</summary>
    public long Position { get; init; }
}
