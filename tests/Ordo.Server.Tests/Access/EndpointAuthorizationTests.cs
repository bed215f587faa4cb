using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.Http;

namespace Ordo.Server.Tests.Access;

/// <summary>Once an admin exists, every nonpublic endpoint authenticates and authorizes its caller.</summary>
public sealed class EndpointAuthorizationTests
{
    private const string AdminToken = "a-token-of-more-than-20";
    private const string LimitedUserToken = "who-may-read-one-thing";

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_nonpublic_HTTP_endpoint_requires_authentication_and_permission()
    {
        await using var cluster = new Hosting.TestCluster(1, adminToken: AdminToken);
        var server = await cluster.StartMemberAsync(1);
        using var http = new HttpClient { BaseAddress = cluster.CreateApiClient(1).BaseAddress };
        await SetLimitedUserPermissionAsync(http, "read", "PUT");

        var publicRoutes = new List<string>();
        var endpoints = server
            .Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Where(endpoint => !IsGrpcEndpoint(endpoint))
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
                var anonymousStatus = await SendHttpAndGetStatusAsync(http, method, path, token: null);
                if (anonymousStatus != HttpStatusCode.Unauthorized)
                {
                    publicRoutes.Add(endpoint.RoutePattern.RawText!);
                    continue;
                }

                // There are more endpoints than allowed authentication failures, so later failures are throttled.
                Assert.Contains(
                    await cluster.Clock.AdvanceUntilAsync(
                        SendHttpAndGetStatusAsync(http, method, path, "wrong"),
                        AuthenticationThrottle.ThrottleDelay
                    ),
                    new[] { HttpStatusCode.Unauthorized, HttpStatusCode.TooManyRequests }
                );
                if (endpoint.RoutePattern.GetParameter("path") is not null || path == "v1/audit")
                {
                    // These routes admit any user, but then authorize the node's path or the selected records.
                    Assert.Equal(
                        HttpStatusCode.Forbidden,
                        await SendHttpAndGetStatusAsync(
                            http,
                            method,
                            method == "PATCH" ? $"{path}?data=x" : path,
                            LimitedUserToken
                        )
                    );
                    continue;
                }

                var requiredPermission = endpoint.Metadata.GetMetadata<RestRoute>()?.Operation.Permission
                    ?? StateMachine.Permission.None;
                Assert.True(
                    (await SendHttpAndGetStatusAsync(http, method, path, LimitedUserToken) == HttpStatusCode.Forbidden)
                        == (requiredPermission != StateMachine.Permission.None),
                    $"{method} {path}"
                );
            }
        }

        Assert.Equal(
            ["/", "/health/live", "/health/ready", "/openapi/v1.json"],
            publicRoutes
                .Distinct(StringComparer.Ordinal)
                .Where(route => !route.StartsWith("/console/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task An_endpoint_that_declares_no_permission_is_denied()
    {
        await using var cluster = new Hosting.TestCluster(1);
        var member = await cluster.StartMemberAsync(1);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddRoutingCore();
        await using var app = builder.Build();
        CallerMiddleware.Use(app, member.Services.GetRequiredService<Authenticator>());
        EndpointAuthorization.Use(app);
        app.MapGet("/declared", _ => Task.CompletedTask).RequireAnyUser();
        app.MapGet("/forgotten", _ => Task.CompletedTask);
        await app.StartAsync(TestCancellationToken);

        using var http = app.GetTestClient();
        Assert.Equal(HttpStatusCode.OK, await SendHttpAndGetStatusAsync(http, "GET", "/declared", token: null));
        Assert.Equal(HttpStatusCode.Forbidden, await SendHttpAndGetStatusAsync(http, "GET", "/forgotten", token: null));
    }

    [Fact]
    public async Task Every_gRPC_method_requires_authentication_and_checks_permissions()
    {
        await using var cluster = new Hosting.TestCluster(1, adminToken: AdminToken);
        await cluster.StartMemberAsync(1);
        using var http = new HttpClient { BaseAddress = cluster.CreateApiClient(1).BaseAddress };
        await SetLimitedUserPermissionAsync(http, "read", "PUT");

        using var channel = GrpcChannel.ForAddress(http.BaseAddress!);
        var permittedMethods = new List<string>();
        foreach (var method in OperationCatalog.All.Select(operation => operation.Rpc))
        {
            Assert.Equal(StatusCode.Unauthenticated, await CallGrpcAndGetStatusAsync(channel, method, token: null));

            // There are more methods than allowed authentication failures, so later failures are throttled.
            Assert.Contains(
                await cluster.Clock.AdvanceUntilAsync(
                    CallGrpcAndGetStatusAsync(channel, method, "wrong"),
                    AuthenticationThrottle.ThrottleDelay
                ),
                new[] { StatusCode.Unauthenticated, StatusCode.ResourceExhausted }
            );
            if (await CallGrpcAndGetStatusAsync(channel, method, LimitedUserToken) != StatusCode.PermissionDenied)
            {
                permittedMethods.Add(method.Name);
            }
        }

        Assert.Equal(
            [
                "AcknowledgeResponses",
                "BatchKeepAlive",
                "Commit",
                "CreateLease",
                "CreateNode",
                "CreateSession",
                "DeleteLease",
                "DeleteNode",
                "DeleteSession",
                "Execute",
                "GetCluster",
                "GetCurrentUser",
                "GetNode",
                "GetSettings",
                "GetSubtree",
                "KeepAlive",
                "ListChildren",
                "ListLocks",
                "ListSequences",
                "ListTopics",
                "UpdateNode",
                "UpdateNodeAcl",
                "WatchNode",
            ],
            permittedMethods.Order(StringComparer.Ordinal)
        );

        Assert.Equal(
            permittedMethods.Append(AuditOperations.List.Rpc.Name).Order(),
            OperationCatalog
                .All.Where(operation => operation.Permission == StateMachine.Permission.None)
                .Select(operation => operation.Rpc.Name)
                .Order()
        );

        // Each item of a stream is authorized separately, so permission changes take effect immediately.
        using var stream = new SessionService.SessionServiceClient(channel).Execute(
            CreateAuthHeaders(LimitedUserToken),
            cancellationToken: TestCancellationToken
        );
        Assert.Equal("forbidden", await GetErrorOfNextItemAsync(stream, "orders"));
        await SetLimitedUserPermissionAsync(http, "write");
        Assert.Null(await GetErrorOfNextItemAsync(stream, "zzz-orders"));
        await SetLimitedUserPermissionAsync(http, "read");
        Assert.Equal("forbidden", await GetErrorOfNextItemAsync(stream, "zzz-orders"));
    }

    private static async Task<string?> GetErrorOfNextItemAsync(
        AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> stream,
        string name
    )
    {
        await stream.RequestStream.WriteAsync(
            new ExecuteRequest { Items = { new RequestItem { Next = new() { Name = name } } } },
            TestCancellationToken
        );
        Assert.True(await stream.ResponseStream.MoveNext(TestCancellationToken));
        return Assert.Single(stream.ResponseStream.Current.Items).Problem?.Code;
    }

    private static async Task SetLimitedUserPermissionAsync(HttpClient http, string permission, string method = "PATCH")
    {
        var digest = Convert.ToHexStringLower(Authenticator.HashToken(LimitedUserToken));
        var path = $"/v1/users/small?tokenSha256={digest}&{permission}=zzz";
        Assert.True(
            await SendHttpAndGetStatusAsync(http, method, path, AdminToken)
                is HttpStatusCode.OK
                    or HttpStatusCode.Created
        );
    }

    private static async Task<HttpStatusCode> SendHttpAndGetStatusAsync(
        HttpClient http,
        string method,
        string path,
        string? token
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = method == "GET" ? null : new StringContent("", Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        using var response = await http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            TestCancellationToken
        );
        return response.StatusCode;
    }

    private static bool IsGrpcEndpoint(RouteEndpoint endpoint) =>
        endpoint.Metadata.Any(metadata => metadata.GetType().Name.Contains("Grpc", StringComparison.Ordinal))
        || endpoint.DisplayName?.StartsWith("gRPC", StringComparison.Ordinal) == true;

    private static Metadata CreateAuthHeaders(string? token) =>
        token is null ? [] : new Metadata { { "authorization", $"Bearer {token}" } };

    /// <summary>Calls a method with an empty message and returns the status code.</summary>
    private static async Task<StatusCode> CallGrpcAndGetStatusAsync(
        GrpcChannel channel,
        Google.Protobuf.Reflection.MethodDescriptor descriptor,
        string? token
    )
    {
        var marshaller = new Marshaller<byte[]>(message => message, message => message);
        var type =
            descriptor.IsClientStreaming ? MethodType.DuplexStreaming
            : descriptor.IsServerStreaming ? MethodType.ServerStreaming
            : MethodType.Unary;
        var method = new Method<byte[], byte[]>(
            type,
            descriptor.Service.FullName,
            descriptor.Name,
            marshaller,
            marshaller
        );
        var options = new CallOptions(CreateAuthHeaders(token), cancellationToken: TestCancellationToken);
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
                        .ResponseStream.MoveNext(TestCancellationToken);
                    break;
                default:
                    using (var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, options))
                    {
                        await call.RequestStream.CompleteAsync();
                        await call.ResponseStream.MoveNext(TestCancellationToken);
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
