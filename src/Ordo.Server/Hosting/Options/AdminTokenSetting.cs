using System.Security.Cryptography;
using System.Text;

namespace Ordo.Server.Options;

/// <summary>The setting <c>access:adminToken</c>, which holds a token or its hash.</summary>
internal static class AdminTokenSetting
{
    private const string HashPrefix = "sha256:";

    /// <summary>Returns a value that lets a member recognize a token, but does not let anyone use it.</summary>
    public static string Conceal(string token) => HashPrefix + ComputeHash(token);

    /// <remarks>The hash of an empty token is what a script produces if its variable is not set.</remarks>
    public static bool IsValid(string value) =>
        FindHash(value) is { } hash
            ? hash.Length == 2 * SHA256.HashSizeInBytes && hash.All(char.IsAsciiHexDigit) && hash != ComputeHash("")
            : value.Trim().Length >= ProtocolLimits.MinTokenLength;

    /// <summary>Returns the token's hash in lowercase hexadecimal, or an empty string if there is no token.</summary>
    public static string GetHash(string value) => value.Length == 0 ? "" : FindHash(value) ?? ComputeHash(value);

    /// <remarks>A value from a file often ends with a line break, which no request could contain.</remarks>
    private static string ComputeHash(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token.Trim())));

    private static string? FindHash(string value) =>
        value.Trim() is var text && text.StartsWith(HashPrefix, StringComparison.Ordinal)
            ? text[HashPrefix.Length..].ToLowerInvariant()
            : null;
}
