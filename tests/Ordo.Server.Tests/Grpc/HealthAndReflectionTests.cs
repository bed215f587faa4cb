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
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("ordo.v1.Sequences")]
    [InlineData("ordo.v1.Cluster")]
    public async Task Health_watch_reports_serving_only_while_there_is_a_quorum(string service)
    {
        await using var cluster = new TestCluster(2);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var watch = health.Watch(new HealthCheckRequest { Service = service }, cancellationToken: Cancellation);
        Assert.Equal(ServingStatus.NotServing, (await ReadNextAsync(watch.ResponseStream)).Status);
        await cluster.StartMemberAsync(2);
        await WaitForStatusAsync(watch, ServingStatus.Serving);
        await cluster.StopMemberAsync(2);
        await WaitForStatusAsync(watch, ServingStatus.NotServing);
        Assert.Equal(
            ServingStatus.NotServing,
            (
                await health.CheckAsync(new HealthCheckRequest { Service = service }, cancellationToken: Cancellation)
            ).Status
        );
        await cluster.StopMemberAsync(1);
        while (await watch.ResponseStream.MoveNext(Cancellation)) { }
    }

    [Fact]
    public async Task Health_status_matches_the_REST_readiness_endpoint()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var watch = health.Watch(new HealthCheckRequest(), cancellationToken: Cancellation);
        await WaitForStatusAsync(watch, ServingStatus.Serving);
        Assert.Equal(System.Net.HttpStatusCode.OK, (await cluster.CreateClient(1).GetAsync("/health/ready")).Status);
        Assert.Equal(
            ServingStatus.Serving,
            (await health.CheckAsync(new HealthCheckRequest(), cancellationToken: Cancellation)).Status
        );
    }

    [Fact]
    public async Task Unknown_service_is_NotFound_for_Check_and_ServiceUnknown_for_Watch()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        var request = new HealthCheckRequest { Service = "ordo.v1.Nothing" };
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await health.CheckAsync(request, cancellationToken: Cancellation)
        );
        Assert.Equal(StatusCode.NotFound, failure.StatusCode);
        using var watch = health.Watch(request, cancellationToken: Cancellation);
        Assert.Equal(ServingStatus.ServiceUnknown, (await ReadNextAsync(watch.ResponseStream)).Status);
    }

    [Fact]
    public async Task Reflection_lists_services_and_returns_file_descriptors()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(
            cancellationToken: Cancellation
        );
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" }, Cancellation);
        Assert.Subset(
            (await ReadNextAsync(call.ResponseStream))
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
            Cancellation
        );
        Assert.NotEmpty((await ReadNextAsync(call.ResponseStream)).FileDescriptorResponse.FileDescriptorProto);
    }

    private static GrpcChannel CreateChannel(TestCluster cluster) =>
        GrpcChannel.ForAddress($"http://{cluster.Members[0].Address}:{cluster.Members[0].ApiPort}");

    /// <summary>
    /// Reads on until a status is told: on a busy machine the two members lose each other for a moment, and the watch
    /// tells that too.
    /// </summary>
    private static async Task WaitForStatusAsync(
        AsyncServerStreamingCall<HealthCheckResponse> watch,
        ServingStatus expected
    )
    {
        while ((await ReadNextAsync(watch.ResponseStream)).Status != expected) { }
    }

    private static async Task<T> ReadNextAsync<T>(IAsyncStreamReader<T> replies)
    {
        Assert.True(await replies.MoveNext(Cancellation));
        return replies.Current;
    }
}
