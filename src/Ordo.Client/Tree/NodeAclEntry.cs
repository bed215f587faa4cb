namespace Ordo.Client;

/// <summary>One entry of a node's access control list, as in ZooKeeper.</summary>
/// <remarks>This client matches only <c>world:anyone</c>. The other schemes identify ZooKeeper clients.</remarks>
public sealed record NodeAclEntry
{
    /// <summary>What the entry allows.</summary>
    public required AclPermissions Permissions { get; init; }

    /// <summary><c>world</c>, <c>digest</c> or <c>ip</c>.</summary>
    public string Scheme { get; init; } = "world";

    /// <summary>Depending on the scheme, <c>anyone</c>, <c>USER:HASH</c>, or an IPv4 address or network.</summary>
    public string Id { get; init; } = "anyone";
}

/// <summary>What an entry of an access control list allows.</summary>
[Flags]
public enum AclPermissions
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Read the data, the ACL and the names of the children.</summary>
    Read = 1,

    /// <summary>Set the data.</summary>
    Write = 2,

    /// <summary>Create children.</summary>
    Create = 4,

    /// <summary>Delete children.</summary>
    Delete = 8,

    /// <summary>Set the ACL.</summary>
    Admin = 16,

    /// <summary>Everything.</summary>
    All = Read | Write | Create | Delete | Admin,
}
