using System.Buffers.Binary;
using System.Security.Cryptography;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Keys;

/// <summary>
/// Encrypts and decrypts datagram bodies with AES-256-GCM (NIST SP 800-38D). Each direction of a session has its own
/// cipher. A cipher without a key leaves the bodies unchanged.
/// </summary>
/// <remarks>
/// The bytes before the body are authenticated as associated data. The packet number is the GCM nonce, so it must never
/// be reused with the same key.
/// </remarks>
internal sealed class DatagramCipher : IDisposable
{
    private const int KeySize = 32;
    private const int TagSize = 16;
    private const int NonceSize = 12;

    private readonly AesGcm? _aesGcm;

    private DatagramCipher(AesGcm? aesGcm) => _aesGcm = aesGcm;

    public int OverheadBytes => _aesGcm is null ? 0 : TagSize;

    /// <summary>
    /// Creates the cipher for handshake requests, which are sent before the receiver's nonce is known.
    /// </summary>
    public static DatagramCipher ForHandshake(PreSharedKey? key, Nonce senderNonce) =>
        CreateWithDerivedKey(key, senderNonce, default, "ordo transfer 1 hello"u8);

    /// <summary>Creates the cipher for datagrams from the sender.</summary>
    public static DatagramCipher ForSender(PreSharedKey? key, Nonce senderNonce, Nonce receiverNonce) =>
        CreateWithDerivedKey(key, senderNonce, receiverNonce, "ordo transfer 1 sender"u8);

    /// <summary>Creates the cipher for datagrams from the receiver.</summary>
    public static DatagramCipher ForReceiver(PreSharedKey? key, Nonce senderNonce, Nonce receiverNonce) =>
        CreateWithDerivedKey(key, senderNonce, receiverNonce, "ordo transfer 1 receiver"u8);

    /// <summary>Encrypts the body in place.</summary>
    /// <param name="datagram">
    /// The whole datagram, with <see cref="OverheadBytes"/> bytes reserved at the end for the tag.
    /// </param>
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

    /// <summary>Decrypts the body. Returns false if authentication fails.</summary>
    /// <param name="buffer">Space for the plaintext, at least as large as the datagram.</param>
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

    /// <summary>Copies the bytes before the body and zeroes the checksum, which is computed after encryption.</summary>
    private static Span<byte> GetAssociatedData(ReadOnlySpan<byte> datagram, int bodyOffset, Span<byte> buffer)
    {
        datagram[..bodyOffset].CopyTo(buffer);
        DatagramHeader.ClearCrc(buffer);
        return buffer;
    }
}
