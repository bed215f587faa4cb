using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Ordo.Server.FlowControl;
using Ordo.Server.Tests.Multiplexing;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests clients that send requests but do not read the responses.</summary>
public sealed class SlowClientTests
{
    /// <summary>A SETTINGS frame that sets the initial window size of all streams to zero.</summary>
    private const string ZeroWindowSettingsFrame = "\0\0\u0006\u0004\0\0\0\0\0\0\u0004\0\0\0\0";

    /// <summary>GET /health/live on stream 1, with literal header fields (RFC 7541, section 6.2.2).</summary>
    private const string LivenessRequestFrame =
        "\0\0\u002c\u0001\u0005\0\0\0\u0001\u0082\u0086\0\u0005:path\u000c/health/live\0\u000a:authority\u0009localhost";
    private const string WindowUpdateFrame = "\0\0\u0004\u0008\0\0\0\0\u0001\0\0\u0010\0";
    private const string LivenessResponseBody = """{"status":"live"}""";

    [Fact]
    public async Task HTTP2_request_with_a_zero_window_keeps_its_connection()
    {
        await using var cluster = new TestCluster(1);
        var server = await cluster.StartMemberAsync(1);
        // The client's flow-control window is zero, so the server cannot send the response body. Kestrel would close
        // such a connection if MinResponseDataRate were set.
        Assert.Null(
            server.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits.MinResponseDataRate
        );

        using var slowClient = await RawTcpConnection.ConnectAsync(
            new IPEndPoint(IPAddress.Loopback, cluster.MemberConfigEntries[0].ApiPort)
        );
        await slowClient.SendAsync(RawTcpConnection.Http2Preface + ZeroWindowSettingsFrame + LivenessRequestFrame);
        var headers = await ReceiveUntilTextAsync(slowClient, "application/json");
        Assert.DoesNotContain(LivenessResponseBody, headers, StringComparison.Ordinal);
        await slowClient.SendAsync(WindowUpdateFrame);
        await ReceiveUntilTextAsync(slowClient, LivenessResponseBody);
    }

    [Theory]
    [InlineData("HTTP/1.1", true)]
    [InlineData("HTTP/2", false)]
    public async Task Minimum_data_rates_apply_only_to_HTTP1(string protocol, bool expectMinRate)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        SlowClientGuard.Use(app, new TestClock());
        app.Run(_ => Task.CompletedTask);
        var rateFeature = new FakeDataRateFeature();
        var context = new DefaultHttpContext();
        context.Request.Protocol = protocol;
        context.Features.Set<IHttpMinResponseDataRateFeature>(rateFeature);
        var bodyRateFeature = new FakeDataRateFeature { MinDataRate = new MinDataRate(240, TimeSpan.FromSeconds(5)) };
        context.Features.Set<IHttpMinRequestBodyDataRateFeature>(bodyRateFeature);
        await app.Build()(context);
        Assert.Equal(expectMinRate, rateFeature.MinDataRate is { BytesPerSecond: 240 });
        Assert.Equal(expectMinRate, bodyRateFeature.MinDataRate is not null);
    }

    [Theory]
    [InlineData(5000, true)]
    [InlineData(500, false)]
    public async Task Large_unread_HTTP2_response_is_aborted_after_the_flush_timeout(int length, bool expectAbort)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var (app, clock, lifetime) = (
            new ApplicationBuilder(services),
            new TestClock(),
            new FakeRequestLifetimeFeature()
        );
        SlowClientGuard.Use(app, clock);
        app.Run(context =>
        {
            context.Response.BodyWriter.Write(new byte[length]);
            return Task.CompletedTask;
        });
        var unreadPipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var context = new DefaultHttpContext();
        context.Request.Protocol = "HTTP/2";
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(unreadPipe.Writer.AsStream()));
        context.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        var requestTask = app.Build()(context);
        if (expectAbort)
        {
            await clock.WaitForTimerAsync(SlowClientGuard.FlushTimeout);
            Assert.False(requestTask.IsCompleted);
            clock.Advance(SlowClientGuard.FlushTimeout);
        }

        await requestTask;
        Assert.Equal(expectAbort, lifetime.IsAborted);
    }

    private static async Task<string> ReceiveUntilTextAsync(RawTcpConnection connection, string expectedText)
    {
        var received = "";
        while (!received.Contains(expectedText, StringComparison.Ordinal))
        {
            var chunk = await connection.ReceiveAsync(1);
            Assert.True(
                chunk.Length > 0,
                $"The connection closed after these bytes: {Convert.ToHexString(Encoding.Latin1.GetBytes(received))}"
            );
            received += chunk;
        }

        return received;
    }

    private sealed class FakeDataRateFeature : IHttpMinResponseDataRateFeature, IHttpMinRequestBodyDataRateFeature
    {
        public MinDataRate? MinDataRate { get; set; }
    }

    private sealed class FakeRequestLifetimeFeature : IHttpRequestLifetimeFeature
    {
        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;
    }
}
