using Ordo.Client.Connections;
using Ordo.Client.Requests;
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
            static (member, request, options) => member.ConsumersClient.CreateAsync(request, options),
            new CreateConsumerRequest
            {
                Topic = topic.Name,
                Consumer = name,
                Start = start.ToProto(nameof(start)),
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );

    public async Task<ConsumerInfo?> GetAsync(CancellationToken cancellationToken = default)
    {
        var reply = await client
            .UnaryInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.ConsumersClient.GetAsync(request, options),
                new GetConsumerRequest { Topic = topic.Name, Consumer = name },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : ProtocolMapper.ToConsumerInfo(reply);
    }

    public Task<ConsumerInfo> UpdateAsync(TopicStart start, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (member, request, options) => member.ConsumersClient.UpdateAsync(request, options),
            new UpdateConsumerRequest
            {
                Topic = topic.Name,
                Consumer = name,
                Start = start.ToProto(nameof(start)),
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );

    public async Task<bool> DeleteAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await topic
                .WriteAsync(
                    static (member, request, options) => member.ConsumersClient.DeleteAsync(request, options),
                    new DeleteConsumerRequest { Topic = topic.Name, Consumer = name },
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (ConsumerCreation.IsMissing(rejection))
        {
            return false;
        }
    }

    public IAsyncEnumerable<TopicMessage> ReadAsync(CancellationToken cancellationToken = default) =>
        new AcknowledgingReader(client, topic, this).ReadAsync(cancellationToken);

    public async Task<ConsumerMessagePage> FetchAsync(
        int maxCount = 1000,
        TimeSpan wait = default,
        string? after = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckPage(maxCount, wait);
        client.UnaryInvoker.ThrowIfClosed();
        var reply = await client
            .UnaryInvoker.InvokePollAsync(
                static (member, request, options) => member.ConsumersClient.FetchAsync(request, options),
                waitMs => new FetchRequest
                {
                    Topic = topic.Name,
                    Consumer = name,
                    Limit = (uint)maxCount,
                    WaitMs = (uint)waitMs,
                    After = after ?? "",
                },
                wait,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new ConsumerMessagePage
        {
            Messages =
            [
                .. reply.Deliveries.Select(item =>
                    ProtocolMapper.ToTopicMessage(item.Message, item.TopicId, item.AckId)
                ),
            ],
            AckId = ProtocolMapper.NullIfEmpty(reply.AckId),
            Consumer = ProtocolMapper.ToConsumerInfo(reply.Consumer),
        };
    }

    public Task AcknowledgeAsync(string ackId, CancellationToken cancellationToken = default) =>
        WriteIdempotentAsync(
            static (member, request, options) => member.ConsumersClient.AcknowledgeAsync(request, options),
            new AcknowledgeRequest
            {
                Topic = topic.Name,
                Consumer = name,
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
        topic.WriteAsync(
            static (member, request, options) => member.ConsumersClient.RecordAttemptsAsync(request, options),
            new RecordAttemptsRequest
            {
                Topic = topic.Name,
                Consumer = name,
                AckId = ackId,
                Attempts = attempts,
                Error = Shorten(errorMessage),
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );

    public Task DeadLetterAsync(
        string ackId,
        string deadLetterTopic,
        int attempts,
        string errorMessage,
        CancellationToken cancellationToken = default
    ) =>
        WriteIdempotentAsync(
            static (member, request, options) => member.ConsumersClient.DeadLetterAsync(request, options),
            new DeadLetterRequest
            {
                Topic = topic.Name,
                Consumer = name,
                AckId = ackId,
                Attempts = attempts,
                Error = Shorten(errorMessage),
                DeadLetterTopic = deadLetterTopic,
            },
            cancellationToken
        );

    public Task<ConsumerInfo> ReplayAsync(long? fromOffset = null, CancellationToken cancellationToken = default)
    {
        var replay = new ReplayRequest { Topic = topic.Name, Consumer = name };
        if (fromOffset is { } offset)
        {
            ClientLimits.CheckOffset(offset, min: 1, nameof(fromOffset));
            replay.FromOffset = offset;
        }

        return ChangeAsync(
            static (member, request, options) => member.ConsumersClient.ReplayAsync(request, options),
            replay,
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }

    private static string Shorten(string? error) => error?[..Math.Min(error.Length, MaxSentErrorLength)] ?? "";

    private async Task<ConsumerInfo> ChangeAsync<TRequest>(
        UnaryRpc<TRequest, Consumer> method,
        TRequest request,
        Action<TRequest, SessionRequest> setSession,
        CancellationToken cancellationToken
    ) =>
        ProtocolMapper.ToConsumerInfo(
            await topic.WriteAsync(method, request, setSession, cancellationToken).ConfigureAwait(false)
        );

    /// <summary>Sends a write that needs no client session, because its ack ID makes a second copy harmless.</summary>
    private Task<TReply> WriteIdempotentAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        CancellationToken cancellationToken
    ) => client.SessionlessInvoker.InvokeAsync(FenceHeader.AddTo(method, topic.Fence), request, cancellationToken);
}
