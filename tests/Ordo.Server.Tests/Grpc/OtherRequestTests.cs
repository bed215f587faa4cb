using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// Requests beside the methods of the gRPC face: clients of gRPC get its status, everybody else what HTTP has for it.
/// </summary>
public sealed class OtherRequestTests(OneListeningMember member) : IClassFixture<OneListeningMember>
{
    [Theory]
    [InlineData("ordo.v1.Sequences", "Nothing")]
    [InlineData("ordo.v1.Nothing", "Next")]
    public async Task A_call_of_a_method_that_is_not_there_is_unimplemented(string service, string method)
    {
        using var channel = GrpcChannel.ForAddress(member.Api.Address);
        var nothing = Marshallers.Create<string>(_ => [], _ => "");
        using var call = channel
            .CreateCallInvoker()
            .AsyncUnaryCall(
                new Method<string, string>(MethodType.Unary, service, method, nothing, nothing),
                host: null,
                default,
                ""
            );
        Assert.Equal(
            StatusCode.Unimplemented,
            (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode
        );
    }

    [Theory]
    [InlineData("POST", "/v1/nothing", HttpStatusCode.NotFound)]
    [InlineData("POST", "/ordo.v1.Sequences/Nothing", HttpStatusCode.NotFound)]
    [InlineData("POST", "/v1/cluster", HttpStatusCode.MethodNotAllowed)]
    [InlineData("POST", "/ordo.v1.Sequences/Next", HttpStatusCode.UnsupportedMediaType)]
    public async Task Everybody_else_gets_what_HTTP_has_for_it(string method, string path, HttpStatusCode expected) =>
        Assert.Equal(expected, (await member.Api.SendAsync(method, path, "{}")).Status);
}
