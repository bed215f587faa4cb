using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Ordo.Server.Options;

/// <summary>The setting <c>access:adminToken</c>, which holds a token or its hash.</summary>
internal static class AdminTokenSetting
{
    private const string HashPrefix = "sha256:";
    private const int MinTokenLength = 20;

    /// <summary>Returns a value that lets a member recognize a token, but does not let anyone use it.</summary>
    public static string Conceal(string token) => HashPrefix + Convert.ToHexStringLower(GetHash(token));

    /// <remarks>The hash of an empty token is what a script produces if its variable is not set.</remarks>
    public static bool IsValid(string value) =>
        FindHash(value) is { } hash
            ? hash.Length == 2 * SHA256.HashSizeInBytes
                && hash.All(char.IsAsciiHexDigit)
                && !GetHash(value).SequenceEqual(GetHash(""))
            : value.Trim().Length >= MinTokenLength;

    /// <remarks>A value from a file often ends with a line break, which no request could contain.</remarks>
    public static byte[] GetHash(string value) =>
        FindHash(value) is { } hash
            ? Convert.FromHexString(hash)
            : SHA256.HashData(Encoding.UTF8.GetBytes(value.Trim()));

    /// <summary>Returns a short hash by which members compare their settings, or null for no token.</summary>
    public static uint? GetFingerprint(string value) =>
        value.Length == 0 ? null : BinaryPrimitives.ReadUInt32LittleEndian(GetHash(value));

    private static string? FindHash(string value) =>
        value.Trim() is var text && text.StartsWith(HashPrefix, StringComparison.Ordinal)
            ? text[HashPrefix.Length..]
            : null;
}
