namespace Ordo.Client;

/// <summary>A change of a user. A property that is null keeps its value.</summary>
public sealed record UserUpdate
{
    /// <summary>The token that replaces the current one. See <see cref="UserOptions.Token"/>.</summary>
    public string? Token { get; init; }

    /// <summary>Replaces all permissions of the user.</summary>
    public UserPermissions? Permissions { get; init; }

    /// <summary>The user's limit, from 1 to 100 percent.</summary>
    public int? QuotaPercent { get; init; }

    /// <summary>Returns only the name of the type, so that the token does not appear in logs.</summary>
    /// <returns>The name.</returns>
    public override string ToString() => nameof(UserUpdate);
}
