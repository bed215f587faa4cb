using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using static Ordo.Protocol.V1.RegisterService;
using static Ordo.Protocol.V1.SequenceService;
using static Ordo.Protocol.V1.TopicService;

namespace Ordo.FaultInjector;

/// <summary>Sends unary gRPC calls to random members. The .NET client covers the streams and the tree.</summary>
internal sealed class GrpcApi(Cluster cluster, User user) : IApi
{
    private readonly Dictionary<Host, GrpcChannel> _channels = cluster.Hosts.ToDictionary(
        host => host,
        host =>
            GrpcChannel.ForAddress(
                host.ApiUrl,
                new GrpcChannelOptions
                {
                    HttpClient = new HttpClient(HttpApi.CreateHandler(cluster)),
                    DisposeHttpClient = true,
                }
            )
    );

    public async Task<Reply> WriteAsync(Write write)
    {
        var channel = _channels[cluster.PickHost()];
        switch (write.Counter)
        {
            case Counter.Sequence(var name):
                return await NextAsync(channel, new NextRequest { Name = name }, write.Key);

            case Counter.Invoices { Date: var date }:
                var next = new NextRequest { Name = Counter.Invoices.SequenceName, Date = $"{date:O}" };
                return await NextAsync(channel, next, write.Key);

            case Counter.Topic(var name):
                var message = new NewMessage { Data = ByteString.CopyFrom(write.Data) };
                var publish = new PublishRequest { Name = name, Messages = { message } };
                if (write.HasKey)
                {
                    publish.IdempotencyKey = write.Key;
                }

                return new Reply((await new TopicServiceClient(channel).PublishAsync(publish, CreateOptions())).First);

            default:
                throw new NotSupportedException();
        }
    }

    public async Task<Reply> ReadAsync(Counter counter)
    {
        var channel = _channels[cluster.PickHost()];
        switch (counter)
        {
            case Counter.Sequence(var name):
                var sequence = await new SequenceServiceClient(channel).GetSequenceAsync(
                    new() { Name = name },
                    CreateOptions()
                );
                return new Reply(sequence.LastId);

            case Counter.Invoices { Date: var date }:
                var request = new PreviewNumberRequest { Name = Counter.Invoices.SequenceName, Date = $"{date:O}" };
                var preview = await new RegisterServiceClient(channel).PreviewNumberAsync(request, CreateOptions());
                return new Reply(preview.First - 1);

            case Counter.Topic(var name):
                var topic = await new TopicServiceClient(channel).GetTopicAsync(new() { Name = name }, CreateOptions());
                return new Reply(topic.LastOffset);

            default:
                throw new NotSupportedException();
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (var channel in _channels.Values)
        {
            channel.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    private async Task<Reply> NextAsync(GrpcChannel channel, NextRequest request, string? key)
    {
        if (key is not null)
        {
            request.IdempotencyKey = key;
        }

        return new Reply((await new SequenceServiceClient(channel).NextAsync(request, CreateOptions())).First);
    }

    private CallOptions CreateOptions() =>
        new([new("authorization", $"Bearer {user.Token}")], DateTime.UtcNow + IApi.Timeout);
}
