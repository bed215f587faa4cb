using System;
using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The kept answer of one request, as the very bytes that are hashed and stand in the image, which shares them.
/// </summary>
internal readonly struct StoredResponse
{
    private const int RequestNumberByteOffset = 1;
    private const int RequestDigestByteOffset = RequestNumberByteOffset + sizeof(ulong);
    private const int ResultByteOffset = RequestDigestByteOffset + sizeof(ulong);

    private StoredResponse(byte[] bytes) => Bytes = bytes;

    public byte[] Bytes { get; }

    public ulong RequestNumber => BinaryPrimitives.ReadUInt64LittleEndian(Bytes.AsSpan(RequestNumberByteOffset));

    /// <summary>The digest of what was asked, to tell it from another request under the same number.</summary>
    public ulong RequestDigest => BinaryPrimitives.ReadUInt64LittleEndian(Bytes.AsSpan(RequestDigestByteOffset));

    public CommandResult Result
    {
        get
        {
            var reader = new ByteReader(Bytes.AsSpan(ResultByteOffset));
            return CommandResult.Read(ref reader);
        }
    }

    /// <summary>The digest of a request: of the kind and the fields of its command as they are encoded.</summary>
    public static ulong ComputeRequestDigest(ReadOnlySpan<byte> body) => Hash64.Compute(body);

    /// <summary>
    /// What a request under this number gets: the kept result if it is the same request, and a refusal if it is
    /// another.
    /// </summary>
    public CommandResult GetResultIfDigestMatches(ulong digest) =>
        digest == RequestDigest ? Result : CommandResult.FromStatus(CommandStatus.RequestNumberReused);

    public static StoredResponse Create(ByteWriter scratch, ulong number, ulong digest, in CommandResult result)
    {
        scratch.Clear();
        scratch.WriteByte((byte)RecordKind.StoredResponse);
        scratch.WriteUInt64(number);
        scratch.WriteUInt64(digest);
        result.WriteTo(scratch);
        return new StoredResponse(scratch.ToArray());
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoredResponse response)
    {
        response = default;
        if (bytes.Length < ResultByteOffset)
        {
            return false;
        }

        var reader = new ByteReader(bytes[ResultByteOffset..]);
        CommandResult.Read(ref reader);
        response = new StoredResponse(bytes.ToArray());
        return reader.IsFullyConsumed;
    }
}
