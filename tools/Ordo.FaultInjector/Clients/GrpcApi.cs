using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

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
        var key = write.Key ?? "";
        switch (write.Counter)
        {
            case Counter.Sequence(var name):
                var next = new NextRequest
                {
                    Name = name,
                    Count = 1,
                    Key = key,
                };
                return new Reply((await new Sequences.SequencesClient(channel).NextAsync(next, CreateOptions())).First);

            case Counter.Invoices { Date: var date }:
                var issue = new IssueRequest
                {
                    Name = Counter.Invoices.SequenceName,
                    Issue = new Issue { Date = $"{date:O}", Count = 1 },
                    Key = key,
                };
                return new Reply(
                    (await new Registers.RegistersClient(channel).IssueAsync(issue, CreateOptions())).First
                );

            case Counter.Topic(var name):
                var message = new NewMessage { Data = ByteString.CopyFrom(write.Data) };
                var publish = new PublishRequest
                {
                    Topic = name,
                    Publication = new Publication { Messages = { message } },
                    Key = key,
                };
                return new Reply((await new Topics.TopicsClient(channel).PublishAsync(publish, CreateOptions())).First);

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
                var sequence = await new Sequences.SequencesClient(channel).GetAsync(
                    new() { Name = name },
                    CreateOptions()
                );
                return new Reply(sequence.Last);

            case Counter.Invoices { Date: var date }:
                var request = new PreviewRequest { Name = Counter.Invoices.SequenceName, Date = $"{date:O}" };
                var preview = await new Registers.RegistersClient(channel).PreviewAsync(request, CreateOptions());
                return new Reply(preview.First - 1);

            case Counter.Topic(var name):
                var topic = await new Topics.TopicsClient(channel).GetAsync(new() { Name = name }, CreateOptions());
                return new Reply(topic.Last);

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

    private CallOptions CreateOptions() =>
        new([new("authorization", $"Bearer {user.Token}")], DateTime.UtcNow + IApi.Timeout);
}
