namespace Ordo.Client;

/// <summary>
/// The permissions of a user. Each permission lists prefixes of sequence and topic names. For example, "shop." matches
/// "shop.invoices". A path such as "/app" matches that node of the tree and its descendants. An empty prefix matches
/// all names and paths.
/// </summary>
public sealed record UserPermissions
{
    /// <summary>The name prefixes of the sequences, topics and locks that the user may read.</summary>
    public IReadOnlyList<string> Read { get; init; } = [];

    /// <summary>
    /// The name prefixes for which the user may request IDs, publish messages, move consumers and acquire locks. This
    /// permission includes <see cref="Read"/>.
    /// </summary>
    /// <remarks>
    /// "orders/billing" selects only the consumer "billing" of the topic "orders", and "orders/" selects all consumers
    /// of that topic. With such an entry, the user also needs <see cref="Read"/> on the topic.
    /// </remarks>
    public IReadOnlyList<string> Write { get; init; } = [];

    /// <summary>
    /// The name prefixes of the sequences and topics that the user may change and delete. This permission includes
    /// <see cref="Read"/> and <see cref="Write"/>. The empty prefix also allows managing the cluster's members and
    /// users.
    /// </summary>
    public IReadOnlyList<string> Admin { get; init; } = [];

    /// <summary>Whether the user may download backups, which contain all data. A cluster admin always may.</summary>
    public bool Backup { get; init; }
}
