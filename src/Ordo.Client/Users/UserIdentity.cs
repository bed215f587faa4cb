namespace Ordo.Client;

/// <summary>Selects the JSON Web Tokens (RFC 7519) that identify a user. Set either the subject or the group.</summary>
/// <remarks>Each property has 1 to 255 characters, and is compared exactly.</remarks>
public sealed record UserIdentity
{
    /// <summary>The claim <c>iss</c>, which is the https URL of an OpenID Connect issuer.</summary>
    public required string Issuer { get; init; }

    /// <summary>One value of the claim <c>aud</c>.</summary>
    public required string Audience { get; init; }

    /// <summary>The claim <c>sub</c>, or null.</summary>
    public string? Subject { get; init; }

    /// <summary>One value of the claim <c>groups</c>, or null.</summary>
    public string? Group { get; init; }
}
