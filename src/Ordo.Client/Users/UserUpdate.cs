namespace Ordo.Client;

/// <summary>A change of a user. A property that is null keeps its value.</summary>
public sealed record UserUpdate
{
    /// <summary>The token that replaces the current one. See <see cref="UserOptions.Token"/>.</summary>
    public string? Token { get; init; }

    /// <summary>Whether the earlier tokens stay valid. By default, a new token revokes them.</summary>
    public OldTokenAction OldTokens { get; init; }

    /// <summary>An identity to add. A user can have 20, and no other user may have the same.</summary>
    public UserIdentity? Bind { get; init; }

    /// <summary>An identity to remove. The user must have it.</summary>
    public UserIdentity? Unbind { get; init; }

    /// <summary>Replaces all permissions of the user.</summary>
    public UserPermissions? Permissions { get; init; }

    /// <summary>The user's limit, from 1 to 100 percent.</summary>
    public int? QuotaPercent { get; init; }

    /// <summary>Returns only the name of the type, so that the token does not appear in logs.</summary>
    /// <returns>The name.</returns>
    public override string ToString() => nameof(UserUpdate);
}
