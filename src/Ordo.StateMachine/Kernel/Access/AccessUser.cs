using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a user may do. Admin includes all other permissions, and write includes read.</summary>
public enum Permission : byte
{
    /// <summary>No permission is needed. For example, every user may list the members or open a session.</summary>
    None = 0,

    /// <summary>Read resources and their contents.</summary>
    Read = 1,

    /// <summary>Get IDs, publish messages, acquire locks and move consumers.</summary>
    Write = 2,

    /// <summary>
    /// Create, change and remove resources. A user who has this permission on all resources may also change the
    /// cluster's members and users.
    /// </summary>
    Admin = 3,

    /// <summary>Take backups. This permission exists only for the whole cluster.</summary>
    Backup = 4,
}

/// <summary>Grants a permission on every name that starts with a prefix. An empty prefix matches every name.</summary>
/// <remarks>
/// A prefix can also be a path in the tree, such as <c>/app/config</c>, or a consumer, such as <c>orders/billing</c>.
/// <see cref="PermissionPrefixes"/> defines how those match.
/// </remarks>
public readonly record struct AccessRule(Permission Permission, string NamePrefix)
{
    internal bool IsForNames => Includes(Permission.Read) && PermissionPrefixes.IsPlain(NamePrefix);

    /// <summary>Returns an error message if the rule is invalid, and otherwise null.</summary>
    public string? Validate()
    {
        if (Permission == Permission.Backup)
        {
            return NamePrefix.Length == 0 ? null : "The backup permission cannot have a prefix.";
        }

        if (Permission is not (Permission.Read or Permission.Write or Permission.Admin))
        {
            return "A permission must be read, write, admin or backup.";
        }

        return PermissionPrefixes.Validate(this);
    }

    internal bool Includes(Permission permission) =>
        Permission == permission
        || (Permission, permission) is (Permission.Admin, _) or (Permission.Write, Permission.Read);

    internal bool Allows(Permission permission, ReadOnlySpan<char> name) =>
        Includes(permission) && PermissionPrefixes.Matches(this, permission, name);
}

/// <summary>A token that has been replaced, but stays valid until an admin revokes it.</summary>
/// <param name="Id">The <see cref="AccessUser.TokenId"/> that the token had.</param>
public readonly record struct OldToken(ulong Id, ReadOnlyMemory<byte> Hash)
{
    public Principal Principal => new(PrincipalKind.Token, Id);
}

/// <summary>An <see cref="IdentityBinding"/> that has been added to a user, together with its unique ID.</summary>
/// <param name="Id">The log position of the command that has added the binding.</param>
public readonly record struct BoundIdentity(ulong Id, IdentityBinding Binding)
{
    public Principal GetPrincipal(string subject) => new(PrincipalKind.Jwt, Id, subject);
}

/// <summary>A user of the cluster.</summary>
/// <param name="TokenHash">The SHA-256 hash of the user's token, or empty if the user has no static token.</param>
public sealed record AccessUser(string Name, ReadOnlyMemory<byte> TokenHash, IReadOnlyList<AccessRule> Rules)
{
    public const int TokenHashLength = 32;

    public const int MaxUsers = 1000;

    public const int MaxOldTokens = 3;

    public const int MaxIdentities = 20;

    private const int MaxRules = 100;

    /// <summary>
    /// The percentage of each budget and of each maximum record count that an admin has limited the user to, or
    /// 0 if no admin has set one.
    /// </summary>
    public int QuotaPercent { get; init; }

    /// <summary>
    /// The unique ID of the user, which is the log position of the command that created the user. Records that the user
    /// creates store this ID as their owner.
    /// </summary>
    public ulong Id { get; init; }

    /// <summary>
    /// The unique ID of the user's current token, which is the log position of the command that set the token.
    /// </summary>
    public ulong TokenId { get; init; }

    /// <summary>
    /// The time at which an earlier user with the same name was revoked, in Unix milliseconds, or 0. The current user's
    /// certificate is accepted only if its validity begins after this time.
    /// </summary>
    public long CertificatesValidAfterMs { get; init; }

    public IReadOnlyList<OldToken> OldTokens { get; init; } = [];

    public IReadOnlyList<BoundIdentity> Identities { get; init; } = [];

    public Principal TokenPrincipal => new(PrincipalKind.Token, TokenId);

    public Principal CertificatePrincipal => new(PrincipalKind.Certificate, Id);

    /// <summary>Whether the user has the admin permission on all resources, and so administers the cluster.</summary>
    public bool IsClusterAdmin => HasPermission(Permission.Admin, "");

    /// <summary>The <see cref="QuotaPercent"/>, or 100 if no admin has set one.</summary>
    public int EffectiveQuotaPercent => QuotaPercent > 0 ? QuotaPercent : 100;

    /// <summary>Whether an admin has limited the user to less than the whole cluster.</summary>
    public bool HasQuota => EffectiveQuotaPercent < 100;

    /// <summary>Returns how much of a budget or of a maximum count the user may use.</summary>
    public long GetLimit(long clusterLimit) => clusterLimit * EffectiveQuotaPercent / 100;

    /// <summary>Returns the user that a cluster starts with if it is initialized with an admin token.</summary>
    /// <param name="tokenHash">The hash of the token, in hexadecimal.</param>
    public static AccessUser CreateFirstAdmin(string tokenHash) =>
        new("admin", Convert.FromHexString(tokenHash), [new AccessRule(Permission.Admin, "")]);

    /// <summary>
    /// Returns whether the user has a permission on the named sequence or topic. Pass an empty name to check for the
    /// permission on all resources.
    /// </summary>
    public bool HasPermission(Permission permission, ReadOnlySpan<char> name)
    {
        for (var i = 0; i < Rules.Count; i++)
        {
            if (Rules[i].Allows(permission, name))
            {
                return true;
            }
        }

        return permission == Permission.None;
    }

    /// <summary>
    /// Returns whether the user has a permission on the named sequence or topic. This overload takes the name as bytes,
    /// as stored in an encoded command.
    /// </summary>
    internal bool HasPermission(Permission permission, ReadOnlySpan<byte> name)
    {
        var text = name.Length <= ResourceNameRules.MaxLength ? stackalloc char[name.Length] : new char[name.Length];
        Encoding.ASCII.GetChars(name, text);
        return HasPermission(permission, text);
    }

    /// <summary>
    /// Returns the prefixes of the sequences, topics and locks that the user may read. They are in ordinal order, and
    /// no name matches more than one of them.
    /// </summary>
    public IReadOnlyList<string> GetReadablePrefixes()
    {
        var prefixes = new List<string>();
        var granted = Rules.Where(static rule => rule.IsForNames).Select(static rule => rule.NamePrefix);
        foreach (var prefix in granted.Order(StringComparer.Ordinal))
        {
            if (prefixes.Count == 0 || !prefix.StartsWith(prefixes[^1], StringComparison.Ordinal))
            {
                prefixes.Add(prefix);
            }
        }

        return prefixes;
    }

    /// <summary>Returns a message that describes the first invalid field, or null if all are valid.</summary>
    internal string? Validate() =>
        ResourceNameRules.Validate(Name, subject: "user")
        ?? (
            TokenHash.Length is 0 or TokenHashLength
                ? null
                : $"A token hash must be {TokenHashLength} bytes, not {TokenHash.Length}."
        )
        ?? (Rules.Count <= MaxRules ? null : $"A user can have at most {MaxRules} permissions, not {Rules.Count}.")
        ?? (QuotaPercent is >= 0 and <= 100 ? null : $"A user's quota must be 1 to 100 percent, not {QuotaPercent}.")
        ?? Rules.Select(rule => rule.Validate()).FirstOrDefault(error => error is not null);

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteString(Name);
        writer.WriteLengthPrefixedBytes(TokenHash.Span);
        writer.WriteVarUInt64((ulong)Rules.Count);
        foreach (var rule in Rules)
        {
            writer.WriteByte((byte)rule.Permission);
            writer.WriteString(rule.NamePrefix);
        }

        writer.WriteByte((byte)QuotaPercent);
    }

    internal static AccessUser Read(scoped ref ByteReader reader)
    {
        var (name, tokenHash) = (reader.ReadString(), reader.ReadLengthPrefixedBytes().ToArray());
        var rules = new AccessRule[reader.ReadBoundedVarInt32(MaxRules)];
        for (var index = 0; index < rules.Length && !reader.HasFailed; index++)
        {
            rules[index] = new AccessRule((Permission)reader.ReadByte(), reader.ReadString());
        }

        var user = new AccessUser(name, tokenHash, rules) { QuotaPercent = reader.ReadByte() };
        if (!reader.HasFailed && user.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return user;
    }
}
