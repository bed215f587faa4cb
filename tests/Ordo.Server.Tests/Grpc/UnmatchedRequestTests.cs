using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Client.Connections;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// A request that matches no endpoint gets a gRPC status if it is a gRPC call, and an HTTP status otherwise.
/// </summary>
public sealed class UnmatchedRequestTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    [Theory]
    [InlineData("ordo.v1.SequenceService", "Nothing")]
    [InlineData("ordo.v1.Nothing", "Next")]
    public async Task Unknown_gRPC_service_or_method_returns_Unimplemented(string service, string method)
    {
        using var channel = GrpcChannel.ForAddress(member.Api.BaseAddress);
        var emptyMarshaller = Marshallers.Create<string>(_ => [], _ => "");
        using var call = channel
            .CreateCallInvoker()
            .AsyncUnaryCall(
                new Method<string, string>(MethodType.Unary, service, method, emptyMarshaller, emptyMarshaller),
                host: null,
                default,
                ""
            );
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal(StatusCode.Unimplemented, failure.StatusCode);
        Assert.Contains(
            "too old",
            new MemberCallException(failure).ToRejectionOrNull()?.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("POST", "/v1/nothing", HttpStatusCode.NotFound)]
    [InlineData("POST", "/ordo.v1.SequenceService/Nothing", HttpStatusCode.NotFound)]
    [InlineData("POST", "/v1/cluster", HttpStatusCode.MethodNotAllowed)]
    [InlineData("POST", "/ordo.v1.SequenceService/Next", HttpStatusCode.UnsupportedMediaType)]
    public async Task Unmatched_HTTP_request_gets_the_standard_status_code(
        string method,
        string path,
        HttpStatusCode expected
    ) => Assert.Equal(expected, (await member.Api.SendAsync(method, path, "{}")).Status);
}
