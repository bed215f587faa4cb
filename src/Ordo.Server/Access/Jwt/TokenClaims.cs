using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>The claims of a token that a binding can select, named as in <see cref="IdentityBinding.Claim"/>.</summary>
/// <remarks>
/// Only strings count, alone or directly in an array. The library's own list of claims is not used, because it turns
/// numbers, Booleans and nested objects into text.
/// </remarks>
internal sealed class TokenClaims
{
    private readonly HashSet<(string Claim, string Value)> _values = [];
    private readonly HashSet<string> _unverifiedClaims = [];

    private TokenClaims() { }

    /// <summary>Returns null if the payload is not valid JSON or Unicode, or has a claim twice.</summary>
    public static TokenClaims? Read(JsonWebToken token)
    {
        try
        {
            using var payload = JsonDocument.Parse(
                Base64UrlEncoder.DecodeBytes(token.EncodedPayload),
                new JsonDocumentOptions { AllowDuplicateProperties = false }
            );
            var claims = new TokenClaims();
            claims.AddProperties(payload.RootElement, parentPointer: "");
            return claims;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    public bool Contains(string claim, string value) => _values.Contains((claim, value));

    /// <summary>Returns whether the token says that the issuer has not verified a claim, such as an address.</summary>
    public bool IsUnverified(string claim) => _unverifiedClaims.Contains(claim);

    /// <remarks>
    /// OpenID Connect Core 1.0, section 5.1, defines these two flags. Some issuers send them as strings, and some
    /// never send them.
    /// </remarks>
    private static bool IsMarkedUnverified(JsonElement parent, string name) =>
        name is "email" or "phone_number"
        && parent.TryGetProperty($"{name}_verified", out var flag)
        && !flag.ToString().Equals("true", StringComparison.OrdinalIgnoreCase);

    private void AddProperties(JsonElement parent, string parentPointer)
    {
        foreach (var property in parent.EnumerateObject())
        {
            var escapedName = property
                .Name.Replace("~", "~0", StringComparison.Ordinal)
                .Replace("/", "~1", StringComparison.Ordinal);
            var pointer = $"{parentPointer}/{escapedName}";
            if (property.Value.ValueKind == JsonValueKind.Object)
            {
                // No binding can name a longer pointer. Without the limit, each nested claim could repeat a huge name.
                if (pointer.Length < IdentityBinding.MaxFieldLength)
                {
                    AddProperties(property.Value, pointer);
                }
            }
            else if (parentPointer.Length > 0)
            {
                AddStrings(pointer, property, parent);
            }
            else if (!property.Name.StartsWith('/'))
            {
                // A top-level claim with a name such as "/realm_access/roles" must not pass for the nested claim.
                AddStrings(property.Name, property, parent);
            }
        }
    }

    private void AddStrings(string claim, JsonProperty property, JsonElement parent)
    {
        if (IsMarkedUnverified(parent, property.Name))
        {
            _unverifiedClaims.Add(claim);
        }

        var value = property.Value;
        JsonElement[] items = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        foreach (var item in items.Where(item => item.ValueKind == JsonValueKind.String))
        {
            _values.Add((claim, item.GetString()!));
        }
    }
}
