namespace Ordo.Client;

/// <summary>The settings of a new user.</summary>
public sealed record UserOptions
{
    /// <summary>
    /// A token of at least 20 characters, such as one from <see cref="OrdoToken.Generate"/>. Store it, because the
    /// cluster receives only its SHA-256 hash. A user without a token needs a certificate or an identity.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>What the user may do, with 1 to 100 prefixes in total.</summary>
    public required UserPermissions Permissions { get; init; }

    /// <summary>
    /// The user's limit, from 1 to 100 percent of each budget and of each maximum count. The default is 100.
    /// </summary>
    public int? QuotaPercent { get; init; }

    /// <summary>Returns only the name of the type, so that the token does not appear in logs.</summary>
    /// <returns>The name.</returns>
    public override string ToString() => nameof(UserOptions);
}
