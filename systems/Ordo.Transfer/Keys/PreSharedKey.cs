using System.Security.Cryptography;
using Ordo.CommandLine;

namespace Ordo.Transfer.Keys;

/// <summary>A secret that sender and receiver have in common, from which each session gets keys of its own.</summary>
/// <remarks>
/// They are derived by HKDF (RFC 5869) from it and the nonces of both sides. There is no forward secrecy: who gets the
/// key later reads what was recorded before.
/// </remarks>
internal sealed class PreSharedKey
{
    /// <summary>The bytes of a new key.</summary>
    private const int GeneratedKeySize = 32;

    /// <summary>Fewer bytes could be guessed from one recorded datagram.</summary>
    private const int MinKeyBytes = 16;

    /// <summary>More are no key but a file that was named by mistake.</summary>
    private const int MaxKeyFileBytes = 4096;

    private readonly byte[] _secret;

    /// <summary>Takes the bytes of a key.</summary>
    public PreSharedKey(byte[] secret) => _secret = secret;

    /// <summary>Reads a key file: all its bytes are the key, but for white space at its ends.</summary>
    /// <exception cref="CommandException">It cannot be read, or is no key.</exception>
    public static PreSharedKey LoadFromFile(string path)
    {
        try
        {
            var length = new FileInfo(path).Length;
            var secret = length > MaxKeyFileBytes ? [] : File.ReadAllBytes(path).AsSpan().Trim(" \t\r\n"u8).ToArray();
            return secret.Length >= MinKeyBytes
                ? new PreSharedKey(secret)
                : throw new CommandException(
                    $"'{path}' is no key of {MinKeyBytes} to {MaxKeyFileBytes} bytes: name the file that 'ordo transfer key' has made, the same on both sides."
                );
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"the key file '{path}' cannot be read: {exception.Message}");
        }
    }

    public static string GenerateHexKey() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(GeneratedKeySize));

    /// <summary>A key for one use.</summary>
    /// <param name="salt">What makes it like no other: nonces.</param>
    public void DeriveSubkey(ReadOnlySpan<byte> salt, ReadOnlySpan<byte> label, Span<byte> key) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, key, salt, label);
}
