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
    /// The name prefixes of the sequences and topics that the user may change and remove. This permission includes
    /// <see cref="Read"/> and <see cref="Write"/>. The empty prefix also allows managing the cluster's members and
    /// users.
    /// </summary>
    public IReadOnlyList<string> Admin { get; init; } = [];
}

/// <summary>A user of a cluster.</summary>
/// <param name="Name">The name of the user.</param>
/// <param name="HasToken">Whether the user has a token. Without one, the user needs a client certificate.</param>
/// <param name="Permissions">What the user may do.</param>
/// <param name="QuotaPercent">
/// The user's limit, in percent of the memory budget and of each maximum count. 100 means no limit of its own.
/// </param>
public sealed record UserInfo(string Name, bool HasToken, UserPermissions Permissions, int QuotaPercent);

/// <summary>The usage and the limit of one quota.</summary>
/// <param name="User">
/// The user to whom the usage and the limit apply, or null for the whole cluster. It is <c>(none)</c> for data that no
/// user has created, and <c>(revoked)</c> for the data of all revoked users.
/// </param>
/// <param name="Resource">
/// <c>memory</c>, <c>low-priority-memory</c>, <c>users</c>, <c>series</c>, or a kind of data such as <c>registers</c>
/// or <c>archived-keys</c>. All kinds of data count against <c>memory</c>. Topics, the tree and the keys of plain
/// sequences are already rejected at the limit of <c>low-priority-memory</c>.
/// </param>
/// <param name="Count">How many items of the resource exist, such as how many sequences.</param>
/// <param name="MaxCount">How many items the quota allows, or 0 if it does not limit their number.</param>
/// <param name="Bytes">The memory in use, in bytes.</param>
/// <param name="MaxBytes">The maximum memory in bytes, or 0 if the resource has no memory limit of its own.</param>
public sealed record QuotaInfo(string? User, string Resource, long Count, long MaxCount, long Bytes, long MaxBytes)
{
    /// <summary>The usage relative to the limit, or 0 without a limit. It can exceed 100.</summary>
    public double UsedPercent { get; init; }
}

/// <summary>The settings that are stored in a cluster.</summary>
/// <param name="AutoCreateSequences">
/// Whether a request for IDs may create its sequence. It is true in a new cluster. If it is false, a misspelled name is
/// rejected with <see cref="OrdoErrorCode.SequenceNotFound"/>.
/// </param>
public sealed record ClusterSettings(bool AutoCreateSequences);
