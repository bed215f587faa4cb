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
using Ordo.Server.Tests.Multiplexing;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Clients that ask and do not read.</summary>
public sealed class SlowReaderTests
{
    /// <summary>
    /// SETTINGS that close the windows of all streams, and GET /health/live on stream 1; names and values stand as they
    /// are (RFC 7541 §6.2.2).
    /// </summary>
    private const string ClosedWindow = "\0\0\u0006\u0004\0\0\0\0\0\0\u0004\0\0\0\0";
    private const string Ask =
        "\0\0\u002c\u0001\u0005\0\0\0\u0001\u0082\u0086\0\u0005:path\u000c/health/live\0\u000a:authority\u0009localhost";
    private const string OpenedWindow = "\0\0\u0004\u0008\0\0\0\0\u0001\0\0\u0010\0";
    private const string Answer = """{"status":"live"}""";

    [Fact]
    public async Task A_call_whose_window_is_closed_keeps_its_connection_for_as_long_as_its_client_likes()
    {
        await using var cluster = new Cluster(1);
        var server = await cluster.StartAsync(1);
        Assert.Null(
            server.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits.MinResponseDataRate
        ); // Else Kestrel counts the time.

        using var slow = await Wire.ConnectAsync(new IPEndPoint(IPAddress.Loopback, cluster.Members[0].ApiPort));
        await slow.SendAsync(Wire.Preface + ClosedWindow + Ask);
        var headers = await ReceiveUntilAsync(slow, "application/json");
        Assert.DoesNotContain(Answer, headers, StringComparison.Ordinal);
        await slow.SendAsync(OpenedWindow);
        await ReceiveUntilAsync(slow, Answer);
    }

    [Theory]
    [InlineData("HTTP/1.1", true)]
    [InlineData("HTTP/2", false)]
    public async Task Only_answers_of_HTTP_1_must_be_read_at_a_rate(string protocol, bool limited)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var app = new ApplicationBuilder(services);
        SlowReaders.Limit(app, TimeProvider.System);
        app.Run(_ => Task.CompletedTask);
        var rate = new Rate();
        var context = new DefaultHttpContext();
        context.Request.Protocol = protocol;
        context.Features.Set<IHttpMinResponseDataRateFeature>(rate);
        await app.Build()(context);
        Assert.Equal(limited, rate.MinDataRate is { BytesPerSecond: 240 });
    }

    [Theory]
    [InlineData(5000, true)]
    [InlineData(500, false)]
    public async Task A_long_answer_of_HTTP_2_that_nobody_takes_ends_after_its_time(int length, bool ends)
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var (app, clock, lifetime) = (new ApplicationBuilder(services), new HandClock(), new Lifetime());
        SlowReaders.Limit(app, clock);
        app.Run(context =>
        {
            context.Response.BodyWriter.Write(new byte[length]);
            return Task.CompletedTask;
        });
        var unread = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var context = new DefaultHttpContext();
        context.Request.Protocol = "HTTP/2";
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(unread.Writer.AsStream()));
        context.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        var answering = app.Build()(context);
        if (ends)
        {
            var timer = await clock.NextAsync();
            Assert.Equal((SlowReaders.Patience, false), (timer.Due, answering.IsCompleted));
            timer.End();
        }

        await answering;
        Assert.Equal(ends, lifetime.IsAborted);
    }

    private static async Task<string> ReceiveUntilAsync(Wire wire, string part)
    {
        var received = "";
        while (!received.Contains(part, StringComparison.Ordinal))
        {
            var more = await wire.ReceiveAsync(1);
            Assert.True(
                more.Length > 0,
                $"The connection was cut: {Convert.ToHexString(Encoding.Latin1.GetBytes(received))}"
            );
            received += more;
        }

        return received;
    }

    private sealed class Rate : IHttpMinResponseDataRateFeature
    {
        public MinDataRate? MinDataRate { get; set; }
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;
    }
}
