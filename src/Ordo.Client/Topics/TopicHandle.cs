using System.Diagnostics;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Client.Declarations;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Implements <see cref="ITopic"/> for one topic name. Messages are published over the same batched gRPC stream as
/// requests for IDs.
/// </summary>
internal sealed class TopicHandle(OrdoClient client, string name, bool mustExist) : ITopic
{
    private readonly DeclarationState? _declaration = client.Declarations?.Find(Declaration.TopicKind, name);

    public string Name => name;

    public TimeProvider Clock => client.Settings.Clock;

    public Fence? Fence { get; private init; }

    public ITopic WithFence(LockFence fence) => new TopicHandle(client, name, mustExist) { Fence = fence.ToProto() };

    public ValueTask<long> PublishAsync(
        NewMessage message,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessage(message.Data, message.ContentType, message.Headers);
        var request = CreatePublishRequest(idempotencyKey, expectedOffset);
        return PublishAsync(request, [message], static share => share.FirstOffset, cancellationToken);
    }

    public ValueTask<OffsetRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckMessageBatch(messages);
        var request = CreatePublishRequest(idempotencyKey, expectedOffset);
        return PublishAsync(request, messages, static share => share.ToOffsetRange(), cancellationToken);
    }

    public async IAsyncEnumerable<TopicMessage> WatchAsync(
        TopicStart start = default,
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var next = start.ToProto(nameof(start));
        using var counted = client.MessageWaits.Enter();

        // Fetch the topic's ID first, and put it in the cursor. Otherwise, a watch that reconnects before its first
        // message could not detect that the topic was recreated in the meantime.
        var topic = await GetAsync(readLevel, cancellationToken).ConfigureAwait(false);
        if (start.Cursor is { TopicId: null } && topic is not null)
        {
            next.TopicId = (ulong)topic.Id;
        }

        var pages = client.StreamInvoker.FollowAsync(
            member =>
                member.Topics.WatchTopic(
                    new WatchTopicRequest
                    {
                        Name = name,
                        Start = next,
                        MustExist = mustExist,
                        ReadLevel = readLevel.ToProto(),
                        // After a reconnection, the end of the topic would be another offset.
                        ConfirmStart = next.HasLast || next.Since is not null,
                    }
                ),
            cancellationToken
        );
        await foreach (var page in pages.ConfigureAwait(false))
        {
            // The ID is 0 while the topic does not exist.
            var cursor = new TopicCursor(page.NextOffset, page.TopicId == 0 ? null : (long)page.TopicId);
            next = TopicStart.FromTopicCursor(cursor).ToProto(nameof(start));
            foreach (var message in page.Messages)
            {
                yield return message.ToModel();
            }
        }
    }

    public async Task<TopicMessagePage> ReadAsync(
        TopicStart start = default,
        int limit = 1000,
        TimeSpan wait = default,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var position = start.ToProto(nameof(start));
        ClientLimits.CheckPage(limit, wait);
        client.ReadInvoker.ThrowIfClosed();
        using var counted = wait > TimeSpan.Zero ? client.MessageWaits.Enter() : null;
        var reply = await client
            .ReadInvoker.InvokePollAsync(
                static (member, request, call) => member.Topics.ReadMessagesAsync(request, call),
                remaining => new ReadMessagesRequest
                {
                    Name = name,
                    Start = position,
                    Limit = (uint)limit,
                    Wait = remaining,
                    ReadLevel = readLevel.ToProto(),
                },
                wait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<TopicInfo> CreateAsync(
        TopicOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckKeyRetention(options?.KeyRetention);
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Topics.CreateTopicAsync(request, call),
                new CreateTopicRequest
                {
                    Name = name,
                    Fence = Fence,
                    Retention = options?.Retention?.ToProto(),
                    KeyRetention = options?.KeyRetention?.ToProto(),
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<TopicInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Topics.GetTopicAsync(request, call),
                new GetTopicRequest { Name = name, ReadLevel = readLevel.ToProto() },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    public async Task<TopicInfo> UpdateAsync(TopicUpdate update, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        ClientLimits.CheckKeyRetention(update.KeyRetention);
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Topics.UpdateTopicAsync(request, call),
                new UpdateTopicRequest
                {
                    Name = name,
                    Fence = Fence,
                    Retention = update.Retention?.ToProto(),
                    KeyRetention = update.KeyRetention?.ToProto(),
                    Clear = { update.Clear.Select(limit => (Protocol.V1.RetentionLimit)limit) },
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public Task ExpireKeysAsync(CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Topics.ExpireTopicKeysAsync(request, call),
            new ExpireTopicKeysRequest { Name = name, Fence = Fence },
            cancellationToken
        );

    public Task<bool> DeleteAsync(CancellationToken cancellationToken = default) =>
        Rejections.TryAsync(
            client.WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Topics.DeleteTopicAsync(request, call),
                new DeleteTopicRequest { Name = name, Fence = Fence },
                cancellationToken
            ),
            OrdoErrorCode.TopicNotFound
        );

    public async Task<TopicInfo> TrimAsync(TopicCursor before, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckOffset(before.Offset, min: 1, nameof(before));
        var request = new TrimTopicRequest
        {
            Name = name,
            Fence = Fence,
            Before = before.Offset,
        };
        if (before.TopicId is { } topicId)
        {
            request.TopicId = (ulong)topicId;
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Topics.TrimTopicAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public ITopicConsumer GetConsumer(string name)
    {
        ClientLimits.CheckName(name, "consumer");
        return new ConsumerHandle(client, this, name);
    }

    public IAsyncEnumerable<ConsumerInfo> ListConsumersAsync(CancellationToken cancellationToken = default) =>
        client.ReadInvoker.ListAsync(
            static (member, request, call) => member.Consumers.ListConsumersAsync(request, call),
            after => new ListConsumersRequest { After = after, Topic = name },
            static page => (page.Consumers.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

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
            ContentType = message.ContentType,
        };
        if (TraceHeaders.Merge(message.Headers, trace) is { Count: > 0 } headers)
        {
            foreach (var (header, value) in headers)
            {
                result.Headers.Add(header, value);
            }
        }

        return result;
    }

    private ValueTask<TResult> PublishAsync<TResult>(
        PublishRequest request,
        IReadOnlyList<NewMessage> messages,
        Func<ReplyShare, TResult> toResult,
        CancellationToken cancellationToken
    ) =>
        OrdoClientTelemetry.HasTraceListeners
            ? SendInSpanAsync(request, messages, toResult, cancellationToken)
            : SendAsync(request, messages, toResult, cancellationToken);

    /// <remarks>The span starts first, so that the messages carry its context to their consumers.</remarks>
    private async ValueTask<TResult> SendInSpanAsync<TResult>(
        PublishRequest request,
        IReadOnlyList<NewMessage> messages,
        Func<ReplyShare, TResult> toResult,
        CancellationToken cancellationToken
    )
    {
        using var span = OrdoClientTelemetry.StartPublish(name, messages.Count);
        try
        {
            return await SendAsync(request, messages, toResult, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OrdoException or OperationCanceledException)
        {
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
            throw;
        }
    }

    private ValueTask<TResult> SendAsync<TResult>(
        PublishRequest request,
        IReadOnlyList<NewMessage> messages,
        Func<ReplyShare, TResult> toResult,
        CancellationToken cancellationToken
    )
    {
        // Tracing must not make a valid list of messages too large.
        var trace = TraceHeaders.Capture();
        var traceBytes = messages.Count * ClientLimits.GetHeadersSize(trace);
        if (traceBytes > 0 && messages.Sum(ClientLimits.GetMessageSize) + traceBytes > ProtocolLimits.MaxBatchBytes)
        {
            trace = null;
        }

        for (var i = 0; i < messages.Count; i++)
        {
            request.Messages.Add(ToProtoMessage(messages[i], trace));
        }

        return client.ExecuteAsync(request, toResult, _declaration, cancellationToken);
    }

    private PublishRequest CreatePublishRequest(string? idempotencyKey, long? expectedOffset)
    {
        ClientLimits.CheckIdempotencyKey(idempotencyKey);

        var request = new PublishRequest
        {
            Name = name,
            Fence = Fence,
            // Implicit creation would give a declared name the default definition.
            MustExist = mustExist || _declaration is not null,
        };
        if (idempotencyKey is not null)
        {
            request.IdempotencyKey = idempotencyKey;
        }

        if (expectedOffset is { } offset)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(offset, 1, nameof(expectedOffset));
            request.ExpectedOffset = offset;
        }

        return request;
    }
}
