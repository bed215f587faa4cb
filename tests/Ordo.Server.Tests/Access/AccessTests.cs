using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Protocol.V1;
using Ordo.Server.Access;

namespace Ordo.Server.Tests.Access;

/// <summary>Once there is an admin, every path of every face wants to know who asks, and whether he may.</summary>
public sealed class AccessTests
{
    private const string Admin = "a-token-of-more-than-20";
    private const string Small = "who-may-read-one-thing";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_path_is_closed_to_strangers_and_to_those_without_the_right()
    {
        await using var cluster = new Hosting.Cluster(1) { With = options => options with { FirstAdmin = Admin } };
        var server = await cluster.StartAsync(1);
        using var http = new HttpClient { BaseAddress = cluster.Api(1).Address };
        await GrantSmallAsync(http);

        var open = new List<string>();
        var endpoints = server
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => !IsGrpc(endpoint))
            .ToList();
        foreach (var endpoint in endpoints)
        {
            foreach (var method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods)
            {
                var path = string.Join(
                    '/',
                    endpoint.RoutePattern.PathSegments.Select(segment =>
                        segment.Parts is [Microsoft.AspNetCore.Routing.Patterns.RoutePatternLiteralPart literal]
                            ? literal.Content
                            : "1"
                    )
                );
                var stranger = await StatusAsync(http, method, path, token: null);
                if (stranger != HttpStatusCode.Unauthorized)
                {
                    open.Add(endpoint.RoutePattern.RawText!);
                    continue;
                }

                Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(http, method, path, "wrong"));
                var needs = endpoint.Metadata.GetMetadata<Need>()?.Right;
                Assert.True(
                    (await StatusAsync(http, method, path, Small) == HttpStatusCode.Forbidden)
                        == (needs != StateMachine.Right.None),
                    $"{method} {path}"
                );
            }
        }

        Assert.Equal(
            [
                "/",
                "/api.js",
                "/charts.js",
                "/favicon.svg",
                "/health/live",
                "/health/ready",
                "/openapi/{documentName}.json",
                "/registers",
                "/registers.js",
                "/status.css",
                "/status.js",
            ],
            open.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Every_call_of_gRPC_is_closed_to_strangers_and_to_those_without_the_right()
    {
        await using var cluster = new Hosting.Cluster(1) { With = options => options with { FirstAdmin = Admin } };
        await cluster.StartAsync(1);
        using var http = new HttpClient { BaseAddress = cluster.Api(1).Address };
        await GrantSmallAsync(http);

        using var channel = GrpcChannel.ForAddress(http.BaseAddress!);
        var free = new List<string>();
        foreach (
            var method in new[]
            {
                Sequences.Descriptor,
                Protocol.V1.Topics.Descriptor,
                Protocol.V1.Cluster.Descriptor,
            }.SelectMany(service => service.Methods)
        )
        {
            Assert.Equal(StatusCode.Unauthenticated, await CodeAsync(channel, method, token: null));
            Assert.Equal(StatusCode.Unauthenticated, await CodeAsync(channel, method, "wrong"));
            if (await CodeAsync(channel, method, Small) != StatusCode.PermissionDenied)
            {
                free.Add(method.Name);
            }
        }

        Assert.Equal(
            ["CloseSession", "Describe", "NextStream", "OpenSession", "PublishStream"],
            free.Order(StringComparer.Ordinal)
        );

        // Of a stream each item is judged by itself, and a right that comes or goes counts at once.
        using var stream = new Sequences.SequencesClient(channel).NextStream(Headers(Small), cancellationToken: Token);
        Assert.Equal((int)StatusCode.PermissionDenied, await NextAsync(stream, "orders"));
        await GrantSmallAsync(http, "take");
        Assert.Equal(0, await NextAsync(stream, "zzz-orders"));
        await GrantSmallAsync(http);
        Assert.Equal((int)StatusCode.PermissionDenied, await NextAsync(stream, "zzz-orders"));
    }

    private static async Task<int> NextAsync(AsyncDuplexStreamingCall<NextFrame, NextReplyFrame> stream, string name)
    {
        await stream.RequestStream.WriteAsync(new NextFrame { Items = { new NextItem { Name = name } } }, Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));
        return Assert.Single(stream.ResponseStream.Current.Items).Code;
    }

    private static async Task GrantSmallAsync(HttpClient http, string right = "read")
    {
        var digest = Convert.ToHexStringLower(AccessGate.DigestOf(Small));
        await Until.TrueAsync("the user is known", async () =>
            await StatusAsync(
                http,
                "PUT",
                "/v1/access/small",
                Admin,
                $$"""{"tokenSha256":"{{digest}}","{{right}}":["zzz"]}"""
            ) == HttpStatusCode.OK
        );
    }

    private static async Task<HttpStatusCode> StatusAsync(
        HttpClient http,
        string method,
        string path,
        string? token,
        string body = ""
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = method == "GET" ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        return response.StatusCode;
    }

    private static bool IsGrpc(RouteEndpoint endpoint) =>
        endpoint.Metadata.Any(metadata => metadata.GetType().Name.Contains("Grpc", StringComparison.Ordinal))
        || endpoint.DisplayName?.StartsWith("gRPC", StringComparison.Ordinal) == true;

    private static Metadata Headers(string? token) =>
        token is null ? [] : new Metadata { { "authorization", $"Bearer {token}" } };

    /// <summary>Calls a method with an empty message, and gives how it ended.</summary>
    private static async Task<StatusCode> CodeAsync(
        GrpcChannel channel,
        Google.Protobuf.Reflection.MethodDescriptor called,
        string? token
    )
    {
        var bytes = new Marshaller<byte[]>(message => message, message => message);
        var type =
            called.IsClientStreaming ? MethodType.DuplexStreaming
            : called.IsServerStreaming ? MethodType.ServerStreaming
            : MethodType.Unary;
        var method = new Method<byte[], byte[]>(type, called.Service.FullName, called.Name, bytes, bytes);
        var options = new CallOptions(Headers(token), cancellationToken: Token);
        try
        {
            switch (type)
            {
                case MethodType.Unary:
                    await channel.CreateCallInvoker().AsyncUnaryCall(method, null, options, []);
                    break;
                case MethodType.ServerStreaming:
                    await channel
                        .CreateCallInvoker()
                        .AsyncServerStreamingCall(method, null, options, [])
                        .ResponseStream.MoveNext(Token);
                    break;
                default:
                    using (var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, options))
                    {
                        await call.RequestStream.CompleteAsync();
                        await call.ResponseStream.MoveNext(Token);
                    }

                    break;
            }

            return StatusCode.OK;
        }
        catch (RpcException failure)
        {
            return failure.StatusCode;
        }
    }
}
