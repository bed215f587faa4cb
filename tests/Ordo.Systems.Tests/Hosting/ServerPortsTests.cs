using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Systems.Tests.Hosting;

public sealed class ServerPortsTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ports_of_several_kinds_are_served_side_by_side()
    {
        var port = FreePorts.Range(2);
        await using var ports = new ServerPorts();
        ports.Listen(At(port), async connection => await connection.Transport.Output.WriteAsync("bare"u8.ToArray()));
        ports.ListenWeb(At(port + 1));
        ports.Map(app => app.Run(context => context.Response.WriteAsync("web")));
        await ports.StartAsync(Token);

        using var bare = new TcpClient("127.0.0.1", port);
        using var answer = new StreamReader(bare.GetStream());
        Assert.Equal("bare", await answer.ReadToEndAsync(Token));
        using var browser = new HttpClient();
        Assert.Equal("web", await browser.GetStringAsync(new Uri($"http://127.0.0.1:{port + 1}/"), Token));
    }

    [Theory]
    [InlineData("POST", "/call", "Origin", "http://evil.example", 403)]
    [InlineData("POST", "/", "Origin", "null", 403)]
    [InlineData("GET", "/read", "Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("GET", "/write", "User-Agent", "Mozilla/5.0 (like Gecko)", 403)]
    [InlineData("GET", "/", "Host", "evil.example", 403)]
    [InlineData("GET", "/", "Host", "node.example", 200)]
    [InlineData("GET", "/", "Sec-Fetch-Site", "cross-site", 200)]
    [InlineData("GET", "/read", "User-Agent", "Mozilla/5.0 (like Gecko)", 200)]
    [InlineData("GET", "/write", "User-Agent", "Python-urllib/3.11", 200)]
    [InlineData("POST", "/call", "Origin", "http://peer.example", 200)]
    public async Task Requests_of_foreign_web_pages_are_rejected(
        string method,
        string path,
        string header,
        string value,
        int status
    )
    {
        var port = FreePorts.Tcp();
        await using var ports = new ServerPorts
        {
            HostName = "node.example",
            IsPeerOrigin = origin => origin.Host == "peer.example",
            GetChangesState = request => request.Path == "/write",
        };
        ports.ListenWeb(At(port));
        ports.Map(app => app.Run(context => context.Response.WriteAsync("served")));
        await ports.StartAsync(Token);
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{port}{path}");
        request.Headers.Add(header, value);

        using var response = await client.SendAsync(request, Token);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal(status == 200, await response.Content.ReadAsStringAsync(Token) == "served");
    }

    [Theory]
    [InlineData("ORDO_HTTP__ALLOWEDHOSTS", "node.example:8080")]
    [InlineData("ORDO_HTTP__ALLOWEDORIGINS", "https://app.example/")]
    public async Task An_invalid_host_or_origin_fails_the_start(string variable, string entry)
    {
        await using var ports = new ServerPorts { GetVariable = name => name == variable ? $"*,{entry}" : null };
        ports.ListenWeb(At(FreePorts.Tcp()));

        var failure = await Assert.ThrowsAsync<CommandLine.CommandException>(() => ports.StartAsync(Token));

        Assert.Contains($"'{entry}' in {variable}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_named_in_one_line()
    {
        var port = FreePorts.Range(2);
        using var taken = new TcpListener(At(port + 1));
        taken.Start();
        await using var ports = new ServerPorts();
        ports.ListenWeb(At(port));
        ports.ListenWeb(At(port + 1), "the second one");
        var failure = await Assert.ThrowsAsync<PortException>(() => ports.StartAsync(Token));
        Assert.Equal("the second one is taken: stop what listens there, or choose another port.", failure.Message);
        Assert.Null(LocalPorts.Trouble(At(port)));
    }

    [Fact]
    public async Task An_address_of_another_machine_is_refused()
    {
        await using var ports = new ServerPorts();
        ports.ListenWeb(new IPEndPoint(IPAddress.Parse("192.0.2.1"), FreePorts.Tcp()));
        Assert.Contains(
            "cannot be listened on",
            (await Assert.ThrowsAsync<PortException>(() => ports.StartAsync(Token))).Message,
            StringComparison.Ordinal
        );
    }

    private static IPEndPoint At(int port) => new(IPAddress.Loopback, port);
}
