using System.Security.Cryptography;
using Ordo.CommandLine;

namespace Ordo.Transfer.Keys;

/// <summary>A secret that the sender and the receiver share.</summary>
/// <remarks>
/// Session keys are derived with HKDF (RFC 5869) from the secret, the sender's nonce and the receiver's nonce. There is
/// no forward secrecy, so an attacker who later obtains the secret can decrypt recorded traffic.
/// </remarks>
internal sealed class PreSharedKey
{
    private const int GeneratedKeySize = 32;

    /// <summary>
    /// The minimum key length in bytes. A shorter key could be brute-forced from one recorded datagram.
    /// </summary>
    private const int MinKeyBytes = 16;

    /// <summary>
    /// The maximum size of a key file. A larger file is rejected, because it was probably specified by mistake.
    /// </summary>
    private const int MaxKeyFileBytes = 4096;

    private readonly byte[] _secret;

    public PreSharedKey(byte[] secret) => _secret = secret;

    /// <summary>Reads a key from a file, ignoring leading and trailing whitespace.</summary>
    /// <exception cref="CommandException">The file cannot be read or has an invalid length.</exception>
    public static PreSharedKey LoadFromFile(string path)
    {
        try
        {
            var length = new FileInfo(path).Length;
            var secret = length > MaxKeyFileBytes ? [] : File.ReadAllBytes(path).AsSpan().Trim(" \t\r\n"u8).ToArray();
            return secret.Length >= MinKeyBytes
                ? new PreSharedKey(secret)
                : throw new CommandException(
                    $"The key file '{path}' must contain {MinKeyBytes} to {MaxKeyFileBytes} bytes. "
                        + "Create a key with 'ordo transfer key', and use it on both sides."
                );
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Cannot read the key file '{path}': {exception.Message}");
        }
    }

    public static string GenerateHexKey() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(GeneratedKeySize));

    /// <summary>Derives a key for the purpose that the label identifies.</summary>
    /// <param name="salt">The nonces of the session.</param>
    public void DeriveSubkey(ReadOnlySpan<byte> salt, ReadOnlySpan<byte> label, Span<byte> key) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, key, salt, label);
}
