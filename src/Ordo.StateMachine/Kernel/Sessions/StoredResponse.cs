using System;
using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The stored result of one request. It is kept in encoded form, so that hashing and snapshots can use the bytes
/// without a copy.
/// </summary>
internal readonly struct StoredResponse
{
    private const int RequestNumberByteOffset = 1;
    private const int RequestDigestByteOffset = RequestNumberByteOffset + sizeof(ulong);
    private const int ResultByteOffset = RequestDigestByteOffset + sizeof(ulong);

    private StoredResponse(byte[] bytes) => Bytes = bytes;

    public byte[] Bytes { get; }

    public ulong RequestNumber => BinaryPrimitives.ReadUInt64LittleEndian(Bytes.AsSpan(RequestNumberByteOffset));

    /// <summary>
    /// The hash of the request. It reveals when a client reuses the request number for a different request.
    /// </summary>
    public ulong RequestDigest => BinaryPrimitives.ReadUInt64LittleEndian(Bytes.AsSpan(RequestDigestByteOffset));

    /// <summary>Computes the digest of a request from the body of its encoded command and its nonce.</summary>
    public static ulong ComputeRequestDigest(ReadOnlySpan<byte> body, ulong nonce) => Hash64.Compute(body) ^ nonce;

    public CommandResult ReadResult(ResultCodec codec)
    {
        var reader = new ByteReader(Bytes.AsSpan(ResultByteOffset));
        return codec.Read(ref reader);
    }

    /// <summary>
    /// Returns the stored result if a retry has the same digest as the original request (<see cref="RequestDigest"/>).
    /// Otherwise, the client has reused the request number for a different request, and the method returns a rejection.
    /// </summary>
    public CommandResult ReadResultIfDigestMatches(ulong digest, ResultCodec codec) =>
        digest == RequestDigest ? ReadResult(codec) : CommandResult.FromStatus(CommandStatus.RequestNumberReused);

    public static StoredResponse Create(
        ByteWriter scratch,
        ResultCodec codec,
        ulong number,
        ulong digest,
        in CommandResult result
    )
    {
        scratch.Clear();
        scratch.WriteByte((byte)SessionRecordKind.StoredResponse);
        scratch.WriteUInt64(number);
        scratch.WriteUInt64(digest);
        codec.Write(scratch, result);
        return new StoredResponse(scratch.ToArray());
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, ResultCodec codec, out StoredResponse response)
    {
        response = default;
        if (bytes.Length < ResultByteOffset)
        {
            return false;
        }

        var reader = new ByteReader(bytes[ResultByteOffset..]);
        codec.Read(ref reader);
        response = new StoredResponse(bytes.ToArray());
        return reader.IsFullyConsumed;
    }
}
