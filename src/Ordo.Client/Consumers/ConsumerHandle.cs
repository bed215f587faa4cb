using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Implements <see cref="ITopicConsumer"/>. Its writes have the fence of the topic handle.</summary>
internal sealed class ConsumerHandle(OrdoClient client, TopicHandle topic, string name) : ITopicConsumer
{
    /// <summary>The cluster keeps less. This only keeps a huge error from exceeding the size of a request.</summary>
    private const int MaxSentErrorLength = 1024;

    public string Name => name;

    public Task<ConsumerInfo> CreateAsync(TopicStart start = default, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (member, request, options) => member.Consumers.CreateConsumerAsync(request, options),
            new CreateConsumerRequest
            {
                Topic = topic.Name,
                Name = name,
                Fence = topic.Fence,
                Start = start.ToProto(nameof(start)),
            },
            cancellationToken
        );

    public async Task<ConsumerInfo?> GetAsync(CancellationToken cancellationToken = default)
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.Consumers.GetConsumerAsync(request, options),
                new GetConsumerRequest { Topic = topic.Name, Name = name },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    public Task<ConsumerInfo> UpdateAsync(TopicStart start, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (member, request, options) => member.Consumers.UpdateConsumerAsync(request, options),
            new UpdateConsumerRequest
            {
                Topic = topic.Name,
                Name = name,
                Fence = topic.Fence,
                Start = start.ToProto(nameof(start)),
            },
            cancellationToken
        );

    public Task<bool> DeleteAsync(CancellationToken cancellationToken = default) =>
        Rejections.TryAsync(
            client.WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Consumers.DeleteConsumerAsync(request, call),
                new DeleteConsumerRequest
                {
                    Topic = topic.Name,
                    Name = name,
                    Fence = topic.Fence,
                },
                cancellationToken
            ),
            OrdoErrorCode.ConsumerNotFound,
            OrdoErrorCode.TopicNotFound
        );

    public Task ConsumeAsync(
        Func<TopicMessage, CancellationToken, Task> handler,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(handler);
        return new AcknowledgingReader(client, topic, this, handler).RunAsync(cancellationToken);
    }

    public async Task<ConsumerMessagePage> FetchAsync(
        int limit = 1000,
        TimeSpan wait = default,
        string? after = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckPage(limit, wait);
        client.ReadInvoker.ThrowIfClosed();
        using var counted = wait > TimeSpan.Zero ? client.MessageWaits.Enter() : null;
        return await FetchPageAsync(limit, wait, after, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Fetches without entering the client's limit on waits, which is left to the caller.</summary>
    public async Task<ConsumerMessagePage> FetchPageAsync(
        int limit,
        TimeSpan wait,
        string? after,
        CancellationToken cancellationToken
    )
    {
        var reply = await client
            .ReadInvoker.InvokePollAsync(
                static (member, request, options) => member.Consumers.FetchMessagesAsync(request, options),
                remaining => new FetchMessagesRequest
                {
                    Topic = topic.Name,
                    Name = name,
                    Limit = (uint)limit,
                    Wait = remaining,
                    After = after ?? "",
                },
                wait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    // Acknowledging and dead-lettering need no client session, because the ack ID makes a second copy harmless.
    public Task AcknowledgeAsync(string ackId, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, options) => member.Consumers.AcknowledgeAsync(request, options),
            new AcknowledgeRequest
            {
                Topic = topic.Name,
                Name = name,
                Fence = topic.Fence,
                AckId = ackId,
            },
            cancellationToken
        );

    public Task RecordAttemptsAsync(
        string ackId,
        int attempts,
        string? errorMessage,
        CancellationToken cancellationToken = default
    ) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, options) => member.Consumers.RecordAttemptsAsync(request, options),
            new RecordAttemptsRequest
            {
                Topic = topic.Name,
                Name = name,
                Fence = topic.Fence,
                AckId = ackId,
                Attempts = attempts,
                ErrorMessage = Shorten(errorMessage),
            },
            cancellationToken
        );

    public Task DeadLetterAsync(
        string ackId,
        string deadLetterTopic,
        int attempts,
        string errorMessage,
        CancellationToken cancellationToken = default
    ) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, options) => member.Consumers.DeadLetterAsync(request, options),
            new DeadLetterRequest
            {
                Topic = topic.Name,
                Name = name,
                Fence = topic.Fence,
                AckId = ackId,
                Attempts = attempts,
                ErrorMessage = Shorten(errorMessage),
                DeadLetterTopic = deadLetterTopic,
            },
            cancellationToken
        );

    public Task<ConsumerInfo> ReplayAsync(long? fromOffset = null, CancellationToken cancellationToken = default)
    {
        var replay = new ReplayRequest
        {
            Topic = topic.Name,
            Name = name,
            Fence = topic.Fence,
        };
        if (fromOffset is { } offset)
        {
            ClientLimits.CheckOffset(offset, min: 1, nameof(fromOffset));
            replay.FromOffset = offset;
        }

        return ChangeAsync(
            static (member, request, options) => member.Consumers.ReplayAsync(request, options),
            replay,
            cancellationToken
        );
    }

    private static string Shorten(string? error) => error?[..Math.Min(error.Length, MaxSentErrorLength)] ?? "";

    private async Task<ConsumerInfo> ChangeAsync<TRequest>(
        UnaryRpc<TRequest, Consumer> method,
        TRequest request,
        CancellationToken cancellationToken
    )
        where TRequest : Google.Protobuf.IMessage =>
        ProtocolMapper.ToModel(
            await client.WriteInvoker.InvokeAsync(method, request, cancellationToken).ConfigureAwait(false)
        );
}
