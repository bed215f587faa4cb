using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1Alpha;
using Ordo.Server.Tests.Hosting;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace Ordo.Server.Tests.Grpc;

/// <summary>The two standard services of gRPC on the API port of real members.</summary>
public sealed class HealthAndReflectionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("ordo.v1.Sequences")]
    [InlineData("ordo.v1.Cluster")]
    public async Task A_service_serves_while_a_majority_is_there_and_its_watch_tells_each_change(string service)
    {
        await using var cluster = new Cluster(2);
        await cluster.StartAsync(1);
        using var channel = ChannelTo(cluster);
        var health = new Health.HealthClient(channel);
        using var watched = health.Watch(new HealthCheckRequest { Service = service }, cancellationToken: Token);
        Assert.Equal(ServingStatus.NotServing, (await NextAsync(watched.ResponseStream)).Status);
        await cluster.StartAsync(2);
        await UntilToldAsync(watched, ServingStatus.Serving);
        await cluster.StopAsync(2);
        await UntilToldAsync(watched, ServingStatus.NotServing);
        Assert.Equal(
            ServingStatus.NotServing,
            (await health.CheckAsync(new HealthCheckRequest { Service = service }, cancellationToken: Token)).Status
        );
        await cluster.StopAsync(1);
        while (await watched.ResponseStream.MoveNext(Token)) { }
    }

    [Fact]
    public async Task Health_agrees_with_the_REST_face()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        using var channel = ChannelTo(cluster);
        var health = new Health.HealthClient(channel);
        using var watched = health.Watch(new HealthCheckRequest(), cancellationToken: Token);
        await UntilToldAsync(watched, ServingStatus.Serving);
        Assert.Equal(System.Net.HttpStatusCode.OK, (await cluster.Api(1).GetAsync("/health/ready")).Status);
        Assert.Equal(
            ServingStatus.Serving,
            (await health.CheckAsync(new HealthCheckRequest(), cancellationToken: Token)).Status
        );
    }

    [Fact]
    public async Task A_service_that_is_not_there_is_not_found_and_its_watch_waits()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        using var channel = ChannelTo(cluster);
        var health = new Health.HealthClient(channel);
        var asked = new HealthCheckRequest { Service = "ordo.v1.Nothing" };
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await health.CheckAsync(asked, cancellationToken: Token)
        );
        Assert.Equal(StatusCode.NotFound, failure.StatusCode);
        using var watched = health.Watch(asked, cancellationToken: Token);
        Assert.Equal(ServingStatus.ServiceUnknown, (await NextAsync(watched.ResponseStream)).Status);
    }

    [Fact]
    public async Task Reflection_lists_what_is_served_and_gives_its_files()
    {
        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        using var channel = ChannelTo(cluster);
        var health = new Health.HealthClient(channel);
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(
            cancellationToken: Token
        );
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" }, Token);
        Assert.Subset(
            (await NextAsync(call.ResponseStream))
                .ListServicesResponse.Service.Select(service => service.Name)
                .ToHashSet(),
            new HashSet<string>
            {
                "grpc.health.v1.Health",
                "grpc.reflection.v1alpha.ServerReflection",
                "ordo.v1.Cluster",
                "ordo.v1.Sequences",
            }
        );
        await call.RequestStream.WriteAsync(
            new ServerReflectionRequest { FileContainingSymbol = "ordo.v1.Sequences.NextStream" },
            Token
        );
        Assert.NotEmpty((await NextAsync(call.ResponseStream)).FileDescriptorResponse.FileDescriptorProto);
    }

    private static GrpcChannel ChannelTo(Cluster cluster) =>
        GrpcChannel.ForAddress($"http://{cluster.Members[0].Address}:{cluster.Members[0].ApiPort}");

    /// <summary>
    /// Reads on until a status is told: on a busy machine the two members lose each other for a moment, and the watch
    /// tells that too.
    /// </summary>
    private static async Task UntilToldAsync(
        AsyncServerStreamingCall<HealthCheckResponse> watched,
        ServingStatus wanted
    )
    {
        while ((await NextAsync(watched.ResponseStream)).Status != wanted) { }
    }

    private static async Task<T> NextAsync<T>(IAsyncStreamReader<T> replies)
    {
        Assert.True(await replies.MoveNext(Token));
        return replies.Current;
    }
}
