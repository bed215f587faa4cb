using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// One topic of a cluster over gRPC. Messages travel with the client's requests for ids, in the same frames.
/// </summary>
internal sealed class RemoteTopic(OrdoClient client, string name, bool mustExist) : ITopic, IReplicaOwner
{
    public string Name => name;

    public ReplicaRegistry Replicas => client.Replicas;

    public ValueTask<long> PublishAsync(
        ReadOnlyMemory<byte> data,
        string type = "",
        string? key = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckMessage(data, type);
        Limits.CheckKey(key);
        var request = client.Publish(name, mustExist, Sent(data, type), key, cancellationToken);
        return new ValueTask<long>(request, request.Version);
    }

    public ValueTask<IdRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? key = null,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckMessages(messages);
        Limits.CheckKey(key);
        var publication = new Publication
        {
            Messages = { messages.Select(static message => Sent(message.Data, message.Type)) },
        };
        var request = client.Publish(name, mustExist, publication, key, cancellationToken);
        return new ValueTask<IdRange>(request, request.Version);
    }

    public async IAsyncEnumerable<TopicMessage> ReadAsync(
        TopicPlace from = default,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        Limits.CheckOffset(from.Next, least: 0);

        // A stream that reconnects before its first message must already know which topic the offset belongs to.
        var found = await GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        var cursor = from.Topic == 0 ? new TopicPlace(from.Next, found?.Id ?? 0) : from;
        using var subscription = new Subscription(client, name, cursor, waitsForTopic: !mustExist);
        while (true)
        {
            var frame = await subscription.NextAsync(cancellationToken).ConfigureAwait(false);
            foreach (var message in frame.Messages)
            {
                yield return new TopicMessage(
                    message.Offset,
                    message.Data.Memory,
                    message.Type,
                    DateTimeOffset.FromUnixTimeMilliseconds(message.TimeMs),
                    frame.TopicId
                )
                {
                    Skipped = message.Skipped,
                };
            }
        }
    }

    public Task<TopicInfo> CreateAsync(TopicLimits? limits = null, CancellationToken cancellationToken = default) =>
        SetAsync(limits ?? new TopicLimits(), change: false, cancellationToken);

    public Task<TopicInfo> SetLimitsAsync(TopicLimits limits, CancellationToken cancellationToken = default) =>
        SetAsync(limits, change: true, cancellationToken);

    public async Task<TopicInfo?> GetAsync(
        ReadLevel read = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .Calls.FindAsync(
                static (member, request, options) => member.Topics.GetAsync(request, options),
                new GetTopicRequest { Name = name, Level = (Protocol.V1.ReadLevel)read },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : Answers.InfoOf(reply);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await client
                .Writes.DoAsync(
                    static (member, request, options) => member.Topics.RemoveAsync(request, options),
                    new RemoveRequest { Name = name },
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.UnknownTopic)
        {
            return false;
        }
    }

    public Task MoveReaderAsync(
        string reader,
        TopicPlace next,
        bool back = false,
        CancellationToken cancellationToken = default
    )
    {
        Limits.CheckName(reader, "reader");
        Limits.CheckOffset(next.Next, least: 0);
        return client.Writes.DoAsync(
            static (member, request, options) => member.Topics.MoveReaderAsync(request, options),
            new MoveReaderRequest
            {
                Topic = name,
                Reader = reader,
                Next = next.Next,
                TopicId = next.Topic,
                Back = back,
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }

    public Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default)
    {
        Limits.CheckOffset(offset, least: 1);
        return client.Writes.DoAsync(
            static (member, request, options) => member.Topics.SkipAsync(request, options),
            new SkipRequest
            {
                Topic = name,
                Offset = offset,
                TopicId = topicId,
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }

    public async Task CheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        var (offset, state, topicId) = checkpoint;
        Limits.CheckOffset(offset, least: 1);
        Limits.CheckState(state);
        var upload = (ulong)Random.Shared.NextInt64();
        var part = 0u;
        for (var at = 0; at < state.Length || part == 0; at += Limits.PartBytes)
        {
            var bytes = state.Span[at..Math.Min(state.Length, at + Limits.PartBytes)];
            await SaveAsync(
                    new SaveCheckpointRequest
                    {
                        Topic = name,
                        Upload = upload,
                        Part = part++,
                        Data = ByteString.CopyFrom(bytes),
                    },
                    cancellationToken
                )
                .ConfigureAwait(false);
        }

        await SaveAsync(
                new SaveCheckpointRequest
                {
                    Topic = name,
                    Upload = upload,
                    Part = part,
                    Offset = offset,
                    TopicId = topicId,
                },
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    public async Task<TopicCheckpoint?> GetCheckpointAsync(CancellationToken cancellationToken = default)
    {
        var state = new ArrayBufferWriter<byte>();
        var request = new LoadCheckpointRequest { Topic = name };
        ulong? topicId = null;
        while (await LoadAsync(request, cancellationToken).ConfigureAwait(false) is { } part)
        {
            topicId ??= part.TopicId;
            if (part.TopicId != topicId)
            {
                break; // The topic was recreated or restored, and this part belongs to another checkpoint.
            }

            state.Write(part.Data.Span);
            request.Offset = part.Offset;
            if (++request.Part == part.Parts)
            {
                return new TopicCheckpoint(part.Offset, state.WrittenMemory, part.TopicId);
            }
        }

        // It was there, and gave way to a newer one.
        return request.Part == 0 ? null : await GetCheckpointAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A copy, since a request may be under way when its caller has gone on.</summary>
    private static Protocol.V1.NewMessage Sent(ReadOnlyMemory<byte> data, string type) =>
        new() { Data = ByteString.CopyFrom(data.Span), Type = type };

    private Task<CheckpointPart?> LoadAsync(LoadCheckpointRequest request, CancellationToken cancellation) =>
        client.Calls.FindAsync(
            static (member, request, options) => member.Topics.LoadCheckpointAsync(request, options),
            request,
            cancellation
        );

    private Task<SaveCheckpointReply> SaveAsync(SaveCheckpointRequest request, CancellationToken cancellation) =>
        client.Writes.DoAsync(
            static (member, request, options) => member.Topics.SaveCheckpointAsync(request, options),
            request,
            static (request, session) => request.Session = session,
            cancellation
        );

    private async Task<TopicInfo> SetAsync(TopicLimits limits, bool change, CancellationToken cancellation)
    {
        var request = new SetTopicRequest
        {
            Name = name,
            Limits = Answers.LimitsOf(limits),
            Change = change,
        };
        return Answers.InfoOf(
            await client
                .Writes.DoAsync(
                    static (member, request, options) => member.Topics.SetAsync(request, options),
                    request,
                    static (request, session) => request.Session = session,
                    cancellation
                )
                .ConfigureAwait(false)
        );
    }
}
