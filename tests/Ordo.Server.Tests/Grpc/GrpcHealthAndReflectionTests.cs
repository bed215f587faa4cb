using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1Alpha;
using Ordo.Server.Tests.Hosting;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace Ordo.Server.Tests.Grpc;

/// <summary>Tests the standard gRPC health and reflection services on the API port.</summary>
[Kind(TestKind.RealTime)]
public sealed class GrpcHealthAndReflectionTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Health_watch_reports_serving_only_while_there_is_a_quorum()
    {
        await using var cluster = new TestCluster(2);
        await cluster.StartMemberAsync(1);
        using var channel = GrpcChannel.ForAddress(cluster.CreateApiClient(1).BaseAddress);
        var health = new Health.HealthClient(channel);
        using var watch = health.Watch(new HealthCheckRequest(), cancellationToken: TestCancellationToken);
        Assert.Equal(
            ServingStatus.NotServing,
            (await cluster.Clock.RunUntilAsync(ReadNextStreamMessageAsync(watch.ResponseStream))).Status
        );
        await cluster.StartAllAsync();
        await cluster.Clock.RunUntilAsync(WaitForServingStatusAsync(watch, ServingStatus.Serving));
        await cluster.StopMemberAsync(2);
        await cluster.Clock.RunUntilAsync(WaitForServingStatusAsync(watch, ServingStatus.NotServing));
        Assert.Equal(
            ServingStatus.NotServing,
            (
                await cluster.Clock.RunUntilAsync(
                    health.CheckAsync(new HealthCheckRequest(), cancellationToken: TestCancellationToken).ResponseAsync
                )
            ).Status
        );
        await cluster.StopMemberAsync(1);
        while (await watch.ResponseStream.MoveNext(TestCancellationToken)) { }
    }

    [Theory]
    [InlineData("")]
    [InlineData("ordo.v1.SequenceService")]
    [InlineData("ordo.v1.RegisterService")]
    [InlineData("ordo.v1.ClusterService")]
    public async Task Health_status_matches_the_REST_readiness_endpoint(string service)
    {
        using var channel = GrpcChannel.ForAddress(member.Api.BaseAddress);
        var health = new Health.HealthClient(channel);
        var request = new HealthCheckRequest { Service = service };
        using var watch = health.Watch(request, cancellationToken: TestCancellationToken);
        await WaitForServingStatusAsync(watch, ServingStatus.Serving);
        Assert.Equal(System.Net.HttpStatusCode.OK, (await member.Api.GetAsync("/health/ready")).Status);
        Assert.Equal(
            ServingStatus.Serving,
            (await health.CheckAsync(request, cancellationToken: TestCancellationToken)).Status
        );
    }

    [Fact]
    public async Task Unknown_service_is_NotFound_for_Check_and_ServiceUnknown_for_Watch()
    {
        using var channel = GrpcChannel.ForAddress(member.Api.BaseAddress);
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
        using var channel = GrpcChannel.ForAddress(member.Api.BaseAddress);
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
                "ordo.v1.ClusterService",
                "ordo.v1.SequenceService",
            }
        );
        await call.RequestStream.WriteAsync(
            new ServerReflectionRequest { FileContainingSymbol = "ordo.v1.SessionService.Execute" },
            TestCancellationToken
        );
        Assert.NotEmpty(
            (await ReadNextStreamMessageAsync(call.ResponseStream)).FileDescriptorResponse.FileDescriptorProto
        );
    }

    /// <summary>Reads until the watch reports the expected status.</summary>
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
