using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1Alpha;
using Ordo.Server.Tests.Hosting;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace Ordo.Server.Tests.Grpc;

/// <summary>Tests the standard gRPC health and reflection services on the API port.</summary>
public sealed class GrpcHealthAndReflectionTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("")]
    [InlineData("ordo.v1.Sequences")]
    [InlineData("ordo.v1.Registers")]
    [InlineData("ordo.v1.Cluster")]
    public async Task Health_watch_reports_serving_only_while_there_is_a_quorum(string service)
    {
        await using var cluster = new TestCluster(2);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var watch = health.Watch(
            new HealthCheckRequest { Service = service },
            cancellationToken: TestCancellationToken
        );
        Assert.Equal(ServingStatus.NotServing, (await ReadNextStreamMessageAsync(watch.ResponseStream)).Status);
        await cluster.StartMemberAsync(2);
        await WaitForServingStatusAsync(watch, ServingStatus.Serving);
        await cluster.StopMemberAsync(2);
        await WaitForServingStatusAsync(watch, ServingStatus.NotServing);
        Assert.Equal(
            ServingStatus.NotServing,
            (
                await health.CheckAsync(
                    new HealthCheckRequest { Service = service },
                    cancellationToken: TestCancellationToken
                )
            ).Status
        );
        await cluster.StopMemberAsync(1);
        while (await watch.ResponseStream.MoveNext(TestCancellationToken)) { }
    }

    [Fact]
    public async Task Health_status_matches_the_REST_readiness_endpoint()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var watch = health.Watch(new HealthCheckRequest(), cancellationToken: TestCancellationToken);
        await WaitForServingStatusAsync(watch, ServingStatus.Serving);
        Assert.Equal(System.Net.HttpStatusCode.OK, (await cluster.CreateApiClient(1).GetAsync("/health/ready")).Status);
        Assert.Equal(
            ServingStatus.Serving,
            (await health.CheckAsync(new HealthCheckRequest(), cancellationToken: TestCancellationToken)).Status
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
            await health.CheckAsync(request, cancellationToken: TestCancellationToken)
        );
        Assert.Equal(StatusCode.NotFound, failure.StatusCode);
        using var watch = health.Watch(request, cancellationToken: TestCancellationToken);
        Assert.Equal(ServingStatus.ServiceUnknown, (await ReadNextStreamMessageAsync(watch.ResponseStream)).Status);
    }

    [Fact]
    public async Task Reflection_lists_services_and_returns_file_descriptors()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster);
        var health = new Health.HealthClient(channel);
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(
            cancellationToken: TestCancellationToken
        );
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { ListServices = "" }, TestCancellationToken);
        Assert.Subset(
            (await ReadNextStreamMessageAsync(call.ResponseStream))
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
            TestCancellationToken
        );
        Assert.NotEmpty(
            (await ReadNextStreamMessageAsync(call.ResponseStream)).FileDescriptorResponse.FileDescriptorProto
        );
    }

    private static GrpcChannel CreateChannel(TestCluster cluster) =>
        GrpcChannel.ForAddress(
            $"http://{cluster.MemberConfigEntries[0].Address}:{cluster.MemberConfigEntries[0].ApiPort}"
        );

    /// <summary>
    /// Reads until the watch reports the expected status. On a busy machine, the members can lose their quorum briefly,
    /// which causes additional updates.
    /// </summary>
    private static async Task WaitForServingStatusAsync(
        AsyncServerStreamingCall<HealthCheckResponse> watch,
        ServingStatus expected
    )
    {
        while ((await ReadNextStreamMessageAsync(watch.ResponseStream)).Status != expected) { }
    }

    private static async Task<T> ReadNextStreamMessageAsync<T>(IAsyncStreamReader<T> replies)
    {
        Assert.True(await replies.MoveNext(TestCancellationToken));
        return replies.Current;
    }
}
