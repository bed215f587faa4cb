using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Implements <see cref="ITopic"/> for one topic name. Messages are published over the same batched gRPC stream as
/// requests for IDs.
/// </summary>
internal sealed class TopicHandle(OrdoClient client, string name, bool mustExist)
    : ITopic,
        IReplicaHealthTrackerProvider
{
    public string Name => name;

    public ReplicaHealthTracker ReplicaHealth => client.Replicas;

    public TimeProvider Clock => client.Settings.Clock;

    /// <summary>The condition on every write, as <c>NAME=TOKEN</c>, or null.</summary>
    public string? Fence { get; private init; }

    public ITopic WithFence(LockFence fence) =>
        new TopicHandle(client, name, mustExist) { Fence = FenceHeader.Format(fence) };

    public ValueTask<long> PublishAsync(
        NewMessage message,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessage(message.Data, message.ContentType, message.Headers);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        ClientLimits.CheckExpectedOffset(expectedOffset);
        var request = client.EnqueuePayloadRequest(
            name,
            mustExist,
            ToProtoMessage(message, TraceHeaders.Capture()),
            expectedOffset,
            idempotencyKey,
            Fence,
            cancellationToken
        );
        return new ValueTask<long>(request, request.ValueTaskVersion);
    }

    public ValueTask<IdRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessageBatch(messages);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        ClientLimits.CheckExpectedOffset(expectedOffset);
        var request = client.EnqueuePayloadRequest(
            name,
            mustExist,
            ToPublication(messages),
            expectedOffset,
            idempotencyKey,
            Fence,
            cancellationToken
        );
        return new ValueTask<IdRange>(request, request.ValueTaskVersion);
    }

    public async IAsyncEnumerable<TopicMessage> ReadAsync(
        TopicStart from = default,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var start = from.ToProto(nameof(from));

        // Fetch the topic's ID first, and put it in the cursor. Otherwise, a subscription that reconnects before its
        // first message could not detect that the topic was removed and created again in the meantime.
        var topicInfo = await GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        if (from.Cursor is { TopicId: 0 })
        {
            start.TopicId = topicInfo?.Id ?? 0;
        }

        var frames = client.StreamInvoker.FollowAsync(
            member =>
                member.TopicsClient.Subscribe(
                    new SubscribeRequest
                    {
                        Topic = name,
                        Start = start,
                        WaitForTopic = !mustExist,
                        // After a reconnection, the end of the topic would be another offset.
                        ConfirmStart = start.HasLast || start.HasSinceMs,
                    }
                ),
            cancellationToken
        );
        await foreach (var frame in frames.ConfigureAwait(false))
        {
            start = new Protocol.V1.TopicStart { Offset = frame.Next, TopicId = frame.TopicId };
            foreach (var message in frame.Messages)
            {
                yield return ProtocolMapper.ToTopicMessage(message, frame.TopicId);
            }
        }
    }

    public async Task<TopicMessagePage> ReadPageAsync(
        TopicStart from = default,
        int maxCount = 1000,
        TimeSpan wait = default,
        CancellationToken cancellationToken = default
    )
    {
        var start = from.ToProto(nameof(from));
        ClientLimits.CheckPage(maxCount, wait);
        client.UnaryInvoker.ThrowIfClosed();
        var frame = await client
            .UnaryInvoker.InvokePollAsync(
                static (member, request, options) => member.TopicsClient.ReadAsync(request, options),
                waitMs => new ReadMessagesRequest
                {
                    Topic = name,
                    Start = start,
                    Limit = (uint)maxCount,
                    WaitMs = (uint)waitMs,
                },
                wait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new TopicMessagePage(
            [.. frame.Messages.Select(message => ProtocolMapper.ToTopicMessage(message, frame.TopicId))],
            new TopicCursor(frame.Next, frame.TopicId)
        );
    }

    public async Task<TopicInfo> UpdateRetentionAsync(
        TopicRetentionUpdate update,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        var reply = await WriteAsync(
                static (member, request, options) => member.TopicsClient.UpdateRetentionAsync(request, options),
                ProtocolMapper.ToUpdateRetentionRequest(name, update),
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToTopicInfo(reply);
    }

    public Task<TopicInfo> CreateAsync(
        TopicRetention? retention = null,
        CancellationToken cancellationToken = default
    ) => CreateOrSetRetentionAsync(retention ?? new TopicRetention(), isUpdate: false, cancellationToken);

    public Task<TopicInfo> SetRetentionAsync(TopicRetention retention, CancellationToken cancellationToken = default) =>
        CreateOrSetRetentionAsync(retention, isUpdate: true, cancellationToken);

    public async Task<TopicInfo> TrimAsync(TopicCursor before, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckOffset(before.Offset, min: 1, nameof(before));
        var reply = await WriteAsync(
                static (member, request, options) => member.TopicsClient.TrimAsync(request, options),
                new TrimRequest
                {
                    Topic = name,
                    Before = before.Offset,
                    TopicId = before.TopicId,
                },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToTopicInfo(reply);
    }

    public async Task<TopicInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .UnaryInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.TopicsClient.GetAsync(request, options),
                new GetTopicRequest { Name = name, Level = ProtocolMapper.ToProtoLevel(readLevel) },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : ProtocolMapper.ToTopicInfo(reply);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await WriteAsync(
                    static (member, request, options) => member.TopicsClient.RemoveAsync(request, options),
                    new RemoveRequest { Name = name },
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.TopicNotFound)
        {
            return false;
        }
    }

    public ITopicConsumer GetConsumer(string name)
    {
        ClientLimits.CheckName(name, "consumer");
        return new ConsumerHandle(client, this, name);
    }

    public async IAsyncEnumerable<ConsumerInfo> ListConsumersAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListConsumersRequest { Topic = name };
        ListConsumersReply page;
        do
        {
            page = await client
                .UnaryInvoker.InvokeReadAsync(
                    static (member, request, options) => member.ConsumersClient.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var consumer in page.Consumers)
            {
                request.After = consumer.Name;
                yield return ProtocolMapper.ToConsumerInfo(consumer);
            }
        } while (page.Consumers.Count == ClientLimits.ListPageSize);
    }

    public Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckOffset(offset, min: 1, nameof(offset));
        return WriteAsync(
            static (member, request, options) => member.TopicsClient.SkipAsync(request, options),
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

    public async Task SaveCheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        var (offset, state, topicId) = checkpoint;
        ClientLimits.CheckOffset(offset, min: 1, nameof(offset));
        ClientLimits.CheckCheckpointSize(state);
        var uploadId = (ulong)Random.Shared.NextInt64();
        var partIndex = 0u;
        for (var position = 0; position < state.Length || partIndex == 0; position += ClientLimits.CheckpointPartBytes)
        {
            var bytes = state.Span[position..Math.Min(state.Length, position + ClientLimits.CheckpointPartBytes)];
            await SaveCheckpointPartAsync(
                    new SaveCheckpointRequest
                    {
                        Topic = name,
                        Upload = uploadId,
                        Part = partIndex++,
                        Data = ByteString.CopyFrom(bytes),
                    },
                    cancellationToken
                )
                .ConfigureAwait(false);
        }

        await SaveCheckpointPartAsync(
                new SaveCheckpointRequest
                {
                    Topic = name,
                    Upload = uploadId,
                    Part = partIndex,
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
        while (await LoadCheckpointPartAsync(request, cancellationToken).ConfigureAwait(false) is { } part)
        {
            topicId ??= part.TopicId;
            if (part.TopicId != topicId)
            {
                // The topic was recreated or restored during the download, so this data is from a different checkpoint.
                break;
            }

            state.Write(part.Data.Span);
            request.Offset = part.Offset;
            if (++request.Part == part.Parts)
            {
                return new TopicCheckpoint(part.Offset, state.WrittenMemory, part.TopicId);
            }
        }

        // If a newer checkpoint has replaced this one during the download, start again.
        return request.Part == 0 ? null : await GetCheckpointAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Creates the protobuf message with a copy of the data, so that the caller can reuse its buffer. The data may
    /// still be needed after the call ends. For example, a canceled request may be resent, and an embedded member keeps
    /// a reference to the bytes.
    /// </summary>
    private static Protocol.V1.NewMessage ToProtoMessage(NewMessage message, Dictionary<string, string>? trace)
    {
        var result = new Protocol.V1.NewMessage
        {
            Data = ByteString.CopyFrom(message.Data.Span),
            Type = message.ContentType,
        };
        if (TraceHeaders.Merge(message.Headers, trace) is { Count: > 0 } headers)
        {
            result.Headers = new MessageHeaders();
            foreach (var (header, value) in headers)
            {
                result.Headers.Values.Add(header, value);
            }
        }

        return result;
    }

    private static Publication ToPublication(IReadOnlyList<NewMessage> messages)
    {
        // Tracing must not make a valid batch too large.
        var trace = TraceHeaders.Capture();
        var traceBytes = messages.Count * ClientLimits.GetHeadersSize(trace);
        if (traceBytes > 0 && messages.Sum(ClientLimits.GetMessageSize) + traceBytes > ClientLimits.MaxBatchBytes)
        {
            trace = null;
        }

        return new Publication { Messages = { messages.Select(message => ToProtoMessage(message, trace)) } };
    }

    /// <summary>Sends a unary write with this handle's fence.</summary>
    public Task<TReply> WriteAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        Action<TRequest, SessionRequest> setSession,
        CancellationToken cancellationToken
    ) => client.WriteInvoker.InvokeWriteAsync(FenceHeader.AddTo(method, Fence), request, setSession, cancellationToken);

    private Task<CheckpointPart?> LoadCheckpointPartAsync(
        LoadCheckpointRequest request,
        CancellationToken cancellationToken
    ) =>
        client.UnaryInvoker.InvokeReadOrDefaultAsync(
            static (member, request, options) => member.TopicsClient.LoadCheckpointAsync(request, options),
            request,
            cancellationToken
        );

    private Task<SaveCheckpointReply> SaveCheckpointPartAsync(
        SaveCheckpointRequest request,
        CancellationToken cancellationToken
    ) =>
        WriteAsync(
            static (member, request, options) => member.TopicsClient.SaveCheckpointAsync(request, options),
            request,
            static (request, session) => request.Session = session,
            cancellationToken
        );

    private async Task<TopicInfo> CreateOrSetRetentionAsync(
        TopicRetention retention,
        bool isUpdate,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(retention);
        var request = new SetTopicRequest
        {
            Name = name,
            Retention = ProtocolMapper.ToProtoRetention(retention),
            Change = isUpdate,
        };
        return ProtocolMapper.ToTopicInfo(
            await WriteAsync(
                    static (member, request, options) => member.TopicsClient.SetAsync(request, options),
                    request,
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false)
        );
    }
}
