using System.Security.Cryptography;
using System.Text;

namespace Ordo.Client;

/// <summary>Creates the tokens with which users authenticate.</summary>
public static class OrdoToken
{
    private const int RandomBytes = 20;

    /// <summary>Generates a value for <see cref="UserOptions.Token"/>, without contacting the cluster.</summary>
    /// <returns><c>ordo-</c> followed by 160 random bits in hexadecimal.</returns>
    public static string Generate() => $"ordo-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(RandomBytes))}";

    /// <summary>Validates a new token, and returns the hash that the cluster stores.</summary>
    internal static string Hash(string token)
    {
        ClientLimits.CheckToken(token);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
    }
}
