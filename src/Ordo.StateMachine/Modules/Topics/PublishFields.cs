using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields of a <see cref="PublishCommand"/>, read directly from the encoded bytes without allocating.
/// </summary>
internal readonly ref struct PublishFields
{
    /// <summary>The offset that the first message must get, or null for any.</summary>
    public long? ExpectedOffset { get; private init; }

    public bool CreateIfMissing { get; private init; }

    /// <summary>The idempotency key of the request, or empty if the request has none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; private init; }

    public KeyDigest? IdempotencyKeyDigest { get; private init; }

    public int MessageCount { get; private init; }

    /// <summary>The encoded messages. Read them with <see cref="MessageFields.Read"/>.</summary>
    public ReadOnlySpan<byte> Payload { get; private init; }

    public static PublishFields Read(scoped ref ByteReader reader) =>
        new()
        {
            ExpectedOffset = reader.ReadVarUInt64() is > 0 and var offset ? (long)offset : null,
            CreateIfMissing = reader.ReadBool(),
            IdempotencyKey = KeyDigest.ReadKey(ref reader, out var digest),
            IdempotencyKeyDigest = digest,
            MessageCount = reader.ReadBoundedVarInt32(TopicRules.MaxMessagesPerPublish),
            Payload = reader.ReadBytes(reader.RemainingBytes),
        };

    public static PublishFields Of(PublishCommand command)
    {
        var writer = new ByteWriter();
        command.WriteFields(writer);
        var reader = new ByteReader(writer.WrittenSpan);
        return Read(ref reader);
    }

    public static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields)
    {
        var reader = new ByteReader(fields);
        var request = Read(ref reader);
        var messages = new ByteReader(request.Payload);
        for (var remaining = request.MessageCount; remaining > 0; remaining--)
        {
            if (!MessageFields.Read(ref messages).IsValid)
            {
                return false;
            }
        }

        return reader.IsFullyConsumed
            && messages.IsFullyConsumed
            && ResourceNameRules.IsValid(name)
            && !Ascii.Equals(name, AuditRules.TopicName)
            && request is { ExpectedOffset: null or > 0, MessageCount: > 0 }
            && (request.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(request.IdempotencyKey));
    }

    /// <summary>Returns the fingerprint that is stored with the idempotency key.</summary>
    public ulong ComputeFingerprint(ModuleServices services) =>
        Hash(CreateIfMissing, includesBaggage: !services.HasFeatureLevel(FeatureLevel.Second));

    /// <summary>Returns whether this request repeats the one that first used its key.</summary>
    /// <remarks>
    /// From feature level 2, a retry may differ in <see cref="CreateIfMissing"/> and in the header <c>baggage</c>. A
    /// stored hash contains the former, and also the latter if it is from level 1, so each variant is tried.
    /// </remarks>
    public bool IsRetry(IdempotencyRecord stored, ModuleServices services)
    {
        if (stored.Fingerprint == ComputeFingerprint(services))
        {
            return true;
        }

        return services.HasFeatureLevel(FeatureLevel.Second)
            && (
                stored.Fingerprint == Hash(!CreateIfMissing, includesBaggage: false)
                || stored.Fingerprint == Hash(CreateIfMissing, includesBaggage: true)
                || stored.Fingerprint == Hash(!CreateIfMissing, includesBaggage: true)
            );
    }

    private ulong Hash(bool createIfMissing, bool includesBaggage)
    {
        var fingerprint = ((ulong)MessageCount << 1) | (createIfMissing ? 1UL : 0);
        for (var reader = new ByteReader(Payload); reader.RemainingBytes > 0; )
        {
            var message = MessageFields.Read(ref reader);
            fingerprint = Hash64.Compute(message.ContentType, fingerprint);
            fingerprint = MessageHeaders.AddToFingerprint(message.Headers, fingerprint, includesBaggage);
            fingerprint = Hash64.Compute(message.Data, fingerprint);
        }

        return fingerprint;
    }

    public PublishCommand ToCommand(string name)
    {
        var messages = new MessageContent[MessageCount];
        var reader = new ByteReader(Payload);
        for (var index = 0; index < messages.Length; index++)
        {
            messages[index] = MessageFields.Read(ref reader).ToContent();
        }

        var key = IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey);
        return new PublishCommand(name, messages, CreateIfMissing, key, ExpectedOffset);
    }
}

/// <summary>One encoded message of a <see cref="PublishCommand"/>.</summary>
internal readonly ref struct MessageFields
{
    public ReadOnlySpan<byte> ContentType { get; private init; }

    public ReadOnlySpan<byte> Headers { get; private init; }

    public ReadOnlySpan<byte> Data { get; private init; }

    /// <summary>What the message adds to the size of its topic.</summary>
    public int SizeBytes => TopicRules.MessageOverheadBytes + ContentType.Length + Headers.Length + Data.Length;

    public bool IsValid =>
        TopicRules.IsValidContentType(ContentType)
        && MessageHeaders.MeasureEncoded(Headers) <= MessageHeaders.MaxBytes
        && Data.Length <= TopicRules.MaxMessageBytes;

    public static MessageFields Read(scoped ref ByteReader reader) =>
        new()
        {
            ContentType = reader.ReadLengthPrefixedBytes(),
            Headers = reader.ReadLengthPrefixedBytes(),
            Data = reader.ReadLengthPrefixedBytes(),
        };

    public MessageContent ToContent() =>
        new(
            Data.ToArray(),
            Encoding.ASCII.GetString(ContentType),
            Headers.IsEmpty ? null : MessageHeaders.Decode(Headers)
        );
}
