using System.Net;
using System.Net.Sockets;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Api;

/// <summary>Which requests go to another server, and which are never sent twice (INVARIANTS 15).</summary>
public sealed class ApiClientTests
{
    private static readonly string UnavailableResponse = FakeHttpServer.FormatRawJsonResponse(
        503,
        """{"detail":"No leader."}"""
    );
    private static readonly string OutcomeUnknownResponse = FakeHttpServer.FormatRawJsonResponse(
        504,
        """{"detail":"Nobody knows."}"""
    );
    private static readonly string SuccessResponse = FakeHttpServer.FormatRawJsonResponse(200, """{"first":7}""");

    /// <summary>Who has a reason does not ask again, and one round is enough to see that all refuse.</summary>
    private static readonly ApiTimeouts NoRetryTimeouts = new(
        TimeSpan.FromMinutes(1),
        TimeSpan.Zero,
        TimeSpan.FromMinutes(1),
        TimeSpan.Zero
    );

    private static readonly ApiRequest RequestWithIdempotencyKey = new("POST", "/v1/sequences/a/next?count=1")
    {
        IdempotencyKey = "k-1",
    };
    private static readonly ApiRequest DeleteRequest = new("DELETE", "/v1/sequences/a");

    [Fact]
    public void Retries_on_the_next_server_when_one_is_unavailable()
    {
        using var first = new FakeHttpServer(UnavailableResponse);
        using var second = new FakeHttpServer(SuccessResponse);
        Assert.Equal(
            7,
            new ApiClient([first.Address, second.Address]).Send(DeleteRequest).GetProperty("first").GetInt32()
        );
        Assert.Equal(
            Assert.Single(first.ReceivedRequests).Split("Host:")[0],
            Assert.Single(second.ReceivedRequests).Split("Host:")[0]
        );
    }

    [Fact]
    public void Skips_a_server_that_refuses_the_connection()
    {
        using var offline = new FakeHttpServer();
        Assert.Empty(offline.ReceivedRequests);
        using var second = new FakeHttpServer(SuccessResponse);
        Assert.Equal(
            7,
            new ApiClient([offline.Address, second.Address]).Send(DeleteRequest).GetProperty("first").GetInt32()
        );
    }

    [Fact]
    public void Tries_the_last_successful_server_first()
    {
        using var first = new FakeHttpServer(UnavailableResponse, SuccessResponse);
        using var second = new FakeHttpServer(SuccessResponse, SuccessResponse);
        var client = new ApiClient([first.Address, second.Address]);
        client.Send(DeleteRequest);
        client.Send(DeleteRequest);
        Assert.Equal(2, second.ReceivedRequests.Count);
        Assert.Equal(7, client.Send(DeleteRequest).GetProperty("first").GetInt32()); // It has gone, and the other one comes next.
        Assert.Equal(2, first.ReceivedRequests.Count);
    }

    [Fact]
    public void Unknown_outcome_is_retried_with_the_same_idempotency_key()
    {
        using var first = new FakeHttpServer(OutcomeUnknownResponse);
        using var second = new FakeHttpServer(FakeHttpServer.CloseWithoutResponseMarker);
        using var third = new FakeHttpServer(SuccessResponse);
        Assert.Equal(
            7,
            new ApiClient([first.Address, second.Address, third.Address])
                .Send(RequestWithIdempotencyKey)
                .GetProperty("first")
                .GetInt32()
        );
        foreach (var server in new[] { first, second, third })
        {
            Assert.Contains(
                "Idempotency-Key: k-1\r\n",
                Assert.Single(server.ReceivedRequests),
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public void Unknown_outcome_without_an_idempotency_key_is_reported_and_not_retried()
    {
        using var outcomeUnknown = new FakeHttpServer(OutcomeUnknownResponse);
        using var disconnecting = new FakeHttpServer(FakeHttpServer.CloseWithoutResponseMarker);
        using var other = new FakeHttpServer(SuccessResponse);
        Assert.Equal("Nobody knows.", SendAndGetErrorMessage([outcomeUnknown.Address, other.Address], DeleteRequest));
        Assert.StartsWith(
            "It is unknown whether this was done",
            SendAndGetErrorMessage([disconnecting.Address, other.Address], DeleteRequest),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Rejection_reports_the_error_detail_from_the_server()
    {
        using var server = new FakeHttpServer(
            FakeHttpServer.FormatRawJsonResponse(409, """{"title":"Conflict","detail":"It exists\nwith step 2."}""")
        );
        Assert.Equal("It exists with step 2.", SendAndGetErrorMessage([server.Address], DeleteRequest));
        using var other = new FakeHttpServer(FakeHttpServer.FormatRawJsonResponse(404, "<html>"));
        Assert.Contains("404", SendAndGetErrorMessage([other.Address], DeleteRequest), StringComparison.Ordinal);
        using var nonOrdoServer = new FakeHttpServer(FakeHttpServer.FormatRawJsonResponse(200, "<html>"));
        Assert.Contains(
            "--server",
            SendAndGetErrorMessage([nonOrdoServer.Address], DeleteRequest),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void No_quorum_error_takes_precedence_over_refused_connections()
    {
        using var offline = new FakeHttpServer();
        Assert.Empty(offline.ReceivedRequests);
        using var first = new FakeHttpServer(UnavailableResponse);
        Assert.Equal(
            "No leader.",
            SendAndGetErrorMessage([offline.Address, first.Address], RequestWithIdempotencyKey, NoRetryTimeouts)
        );
    }

    [Fact]
    public void Error_lists_every_server_when_all_refuse_the_connection()
    {
        using var first = new FakeHttpServer();
        using var second = new FakeHttpServer();
        Assert.Empty(first.ReceivedRequests.Concat(second.ReceivedRequests));
        var error = SendAndGetErrorMessage([first.Address, second.Address], RequestWithIdempotencyKey, NoRetryTimeouts);
        Assert.Equal(
            $"No answer: {first.Address}, {second.Address} refused the connection. Start a cluster with 'ordo up', or name one with --server.",
            error
        );
    }

    [Fact]
    public async Task Server_without_TLS_is_not_reported_as_untrusted()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ServeAsync();
        var server = new ApiServerAddress("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port, UsesTls: true);
        Assert.Equal(
            "speaks no TLS: name it with http://",
            HttpExchange.Send(server, RequestWithIdempotencyKey, TimeSpan.FromSeconds(30)).ConnectionError
        );
        await serving;

        async Task ServeAsync()
        {
            using var client = await listener.AcceptTcpClientAsync();
            Assert.NotEqual(0, await client.GetStream().ReadAsync(new byte[4096]));
            await client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
        }
    }

    [Fact]
    public void Unknown_outcome_is_never_downgraded_to_unavailable()
    {
        using var first = new FakeHttpServer(OutcomeUnknownResponse);
        using var second = new FakeHttpServer(UnavailableResponse);
        Assert.Equal(
            "It is unknown whether this was done: No leader.",
            SendAndGetErrorMessage([first.Address, second.Address], RequestWithIdempotencyKey, NoRetryTimeouts)
        );
    }

    [Fact]
    public void Send_returns_the_HTTP_status_code()
    {
        using var server = new FakeHttpServer(FakeHttpServer.FormatRawJsonResponse(201, "{}"));
        new ApiClient([server.Address]).Send(new ApiRequest("PUT", "/v1/sequences/a") { Body = "{}" }, out var status);
        Assert.Equal(201, status);
    }

    private static string SendAndGetErrorMessage(
        IReadOnlyList<ApiServerAddress> servers,
        ApiRequest request,
        ApiTimeouts? timeouts = null
    ) => Assert.ThrowsAny<CommandException>(() => new ApiClient(servers, timeouts).Send(request)).Message;
}
