using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.StateMachine;
using TopicCheckpoint = Ordo.Client.TopicCheckpoint;
using TopicCursor = Ordo.Client.TopicCursor;
using TopicRetention = Ordo.Client.TopicRetention;

namespace Ordo.Server.Embedded;

/// <summary>A topic of a member in the same process.</summary>
internal sealed class InProcessTopic(InProcessInvoker invoker, string name, bool mustExist)
    : ITopic,
        IReplicaHealthTrackerProvider
{
    public string Name => name;

    public ReplicaHealthTracker ReplicaHealth => invoker.Replicas;

    public ValueTask<long> PublishAsync(
        ReadOnlyMemory<byte> data,
        string contentType = "",
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessage(data, contentType);
        return invoker.SubmitNextOrPublishAsync(
            CreatePublishCommand([CopyMessage(data, contentType)], idempotencyKey),
            static (in result) => result.FirstIdOrOffset,
            cancellationToken
        );
    }

    public ValueTask<IdRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessageBatch(messages);
        return invoker.SubmitNextOrPublishAsync(
            CreatePublishCommand(
                [.. messages.Select(static message => CopyMessage(message.Data, message.ContentType))],
                idempotencyKey
            ),
            static (in result) => ClientModelMapper.ToIdRange(result),
            cancellationToken
        );
    }

    public async IAsyncEnumerable<TopicMessage> ReadAsync(
        TopicCursor from = default,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckOffset(from.Offset, min: 0);
        var cursor = new StateMachine.TopicCursor(from.TopicId, from.Offset);
        await foreach (var page in invoker.ReadTopicAsync(name, cursor, waitsForTopic: !mustExist, cancellationToken))
        {
            ClientModelMapper.ThrowIfReadFailed(page, name);
            foreach (var message in page.Messages)
            {
                yield return new TopicMessage(
                    message.Offset,
                    message.Data,
                    message.ContentType,
                    DateTimeOffset.FromUnixTimeMilliseconds(message.PublishedAtMs),
                    page.TopicId
                )
                {
                    IsSkipped = message.IsSkippedByReplicas,
                };
            }
        }
    }

    public Task<TopicInfo> CreateAsync(
        TopicRetention? retention = null,
        CancellationToken cancellationToken = default
    ) => CreateOrSetRetentionAsync(retention ?? new TopicRetention(), isUpdate: false, cancellationToken);

    public Task<TopicInfo> SetRetentionAsync(TopicRetention retention, CancellationToken cancellationToken = default) =>
        CreateOrSetRetentionAsync(retention, isUpdate: true, cancellationToken);

    public Task<TopicInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        invoker.ReadStateAsync(
            state => state.Topics.Find(name) is { } found ? ClientModelMapper.ToTopicInfo(found) : null,
            readLevel,
            cancellationToken
        );

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default) =>
        (await invoker.ExecuteCommandAsync(new RemoveTopicCommand(name), isIdempotent: false, cancellationToken)).Status
        != CommandStatus.NotFound;

    public Task SetConsumerOffsetAsync(
        string consumer,
        TopicCursor cursor,
        bool allowRewind = false,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(consumer, "consumer");
        ClientLimits.CheckOffset(cursor.Offset, min: 0);
        return invoker.ExecuteCommandAsync(
            new SetConsumerOffsetCommand(name, consumer, cursor.Offset, allowRewind, cursor.TopicId),
            isIdempotent: true,
            cancellationToken
        );
    }

    public Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckOffset(offset, min: 1);
        return invoker.ExecuteCommandAsync(
            new SkipMessageCommand(name, offset, topicId),
            isIdempotent: true,
            cancellationToken
        );
    }

    public async Task SaveCheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        var (offset, state, topicId) = checkpoint;
        ClientLimits.CheckOffset(offset, min: 1);
        ClientLimits.CheckCheckpointSize(state);
        var uploadId = (ulong)Random.Shared.NextInt64();
        var part = 0;
        for (var position = 0; position < state.Length || part == 0; position += ClientLimits.CheckpointPartBytes)
        {
            var bytes = state[position..Math.Min(state.Length, position + ClientLimits.CheckpointPartBytes)];
            await invoker.ExecuteCommandAsync(
                new CheckpointPartCommand(name, uploadId, part++, bytes),
                isIdempotent: false,
                cancellationToken
            );
        }

        await invoker.ExecuteCommandAsync(
            new SealCheckpointCommand(name, uploadId, part, offset, topicId),
            isIdempotent: false,
            cancellationToken
        );
    }

    public async Task<TopicCheckpoint?> GetCheckpointAsync(CancellationToken cancellationToken = default) =>
        await invoker.ReadStateAsync(
            state => state.Topics.FindCheckpoint(name),
            ReadLevel.Linearizable,
            cancellationToken
        )
            is { } found
            ? new TopicCheckpoint(
                found.LastCoveredOffset,
                ClientModelMapper.ConcatenateCheckpointParts(found.Parts),
                found.TopicId
            )
            : null;

    private static MessageContent CopyMessage(ReadOnlyMemory<byte> data, string type) => new(data.ToArray(), type);

    private PublishCommand CreatePublishCommand(MessageContent[] messages, string? key)
    {
        ClientLimits.CheckIdempotencyKey(key);
        return new PublishCommand(name, messages, !mustExist, key);
    }

    private async Task<TopicInfo> CreateOrSetRetentionAsync(
        TopicRetention retention,
        bool isUpdate,
        CancellationToken cancellation
    )
    {
        var requested = new StateMachine.TopicRetention(
            retention.MaxMessages ?? 0,
            retention.MaxBytes ?? 0,
            (long)(retention.MaxAge?.TotalMilliseconds ?? 0),
            retention.RequireCheckpoint
        );
        await invoker.ExecuteCommandAsync(
            new SetTopicCommand(name, requested, isUpdate),
            isIdempotent: true,
            cancellation
        );
        return await GetAsync(ReadLevel.Local, cancellation)
            ?? throw new OrdoRejectedException(OrdoErrorCode.TopicNotFound, $"The topic '{name}' was removed at once.");
    }
}
