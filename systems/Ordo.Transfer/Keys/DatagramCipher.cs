using System.Buffers.Binary;
using System.Security.Cryptography;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Keys;

/// <summary>
/// Seals the bodies of one direction's datagrams with AES-256-GCM (NIST SP 800-38D); without a key it does nothing.
/// </summary>
/// <remarks>
/// What stands before the body is authenticated with it. The packet number is the nonce: no two datagrams under one key
/// have the same.
/// </remarks>
internal sealed class DatagramCipher : IDisposable
{
    private const int KeySize = 32;
    private const int TagSize = 16;
    private const int NonceSize = 12;

    private readonly AesGcm? _aesGcm;

    private DatagramCipher(AesGcm? aesGcm) => _aesGcm = aesGcm;

    public int OverheadBytes => _aesGcm is null ? 0 : TagSize;

    /// <summary>For the greeting of a sender, whose nonce alone is known.</summary>
    public static DatagramCipher ForHandshake(PreSharedKey? key, Nonce senderNonce) =>
        CreateWithDerivedKey(key, senderNonce, default, "ordo transfer 1 hello"u8);

    /// <summary>For what the sender of a session sends.</summary>
    public static DatagramCipher ForSender(PreSharedKey? key, Nonce senderNonce, Nonce receiverNonce) =>
        CreateWithDerivedKey(key, senderNonce, receiverNonce, "ordo transfer 1 sender"u8);

    /// <summary>For what the receiver of a session sends.</summary>
    public static DatagramCipher ForReceiver(PreSharedKey? key, Nonce senderNonce, Nonce receiverNonce) =>
        CreateWithDerivedKey(key, senderNonce, receiverNonce, "ordo transfer 1 receiver"u8);

    /// <summary>Seals a datagram in its place.</summary>
    /// <param name="datagram">The whole of it, with <see cref="OverheadBytes"/> bytes of room at its end.</param>
    public void Encrypt(Span<byte> datagram, int bodyOffset, ulong packetNumber)
    {
        if (_aesGcm is not null)
        {
            Span<byte> nonce = stackalloc byte[NonceSize];
            BinaryPrimitives.WriteUInt64LittleEndian(nonce, packetNumber);
            var body = datagram[bodyOffset..^TagSize];
            _aesGcm.Encrypt(
                nonce,
                body,
                body,
                datagram[^TagSize..],
                GetAssociatedData(datagram, bodyOffset, stackalloc byte[bodyOffset])
            );
        }
    }

    /// <summary>Opens a datagram.</summary>
    /// <param name="buffer">At least as large as the datagram; may get the body.</param>
    /// <returns>False when it was not sealed with this key.</returns>
    public bool TryDecrypt(
        ReadOnlySpan<byte> datagram,
        int bodyOffset,
        ulong packetNumber,
        Span<byte> buffer,
        out ReadOnlySpan<byte> body
    )
    {
        body = datagram[bodyOffset..];
        if (_aesGcm is null)
        {
            return true;
        }

        if (body.Length < TagSize)
        {
            return false;
        }

        Span<byte> nonce = stackalloc byte[NonceSize];
        BinaryPrimitives.WriteUInt64LittleEndian(nonce, packetNumber);
        var plaintext = buffer[..(body.Length - TagSize)];
        try
        {
            _aesGcm.Decrypt(
                nonce,
                body[..^TagSize],
                body[^TagSize..],
                plaintext,
                GetAssociatedData(datagram, bodyOffset, stackalloc byte[bodyOffset])
            );
            body = plaintext;
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => _aesGcm?.Dispose();

    private static DatagramCipher CreateWithDerivedKey(
        PreSharedKey? key,
        Nonce senderNonce,
        Nonce receiverNonce,
        ReadOnlySpan<byte> label
    )
    {
        if (key is null)
        {
            return new DatagramCipher(aesGcm: null);
        }

        Span<byte> salt = stackalloc byte[2 * Nonce.Size];
        senderNonce.Write(salt);
        receiverNonce.Write(salt[Nonce.Size..]);
        Span<byte> bytes = stackalloc byte[KeySize];
        key.DeriveSubkey(salt, label, bytes);
        return new DatagramCipher(new AesGcm(bytes, TagSize));
    }

    /// <summary>What stands before the body, but for the checksum, which is written last.</summary>
    private static Span<byte> GetAssociatedData(ReadOnlySpan<byte> datagram, int bodyOffset, Span<byte> buffer)
    {
        datagram[..bodyOffset].CopyTo(buffer);
        DatagramHeader.ClearCrc(buffer);
        return buffer;
    }
}
