using System.Net;
using System.Net.Sockets;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Runs the proxy configurations from the page <c>docs/guides/proxies.md</c>, changing only addresses and file names.
/// </summary>
[Part(TestPart.ThirdParty)]
public sealed class ProxiesDocPageTests
{
    [Theory]
    [InlineData("nginx")]
    [InlineData("haproxy")]
    public async Task Client_library_and_HTTP_clients_work_through_the_documented_proxy(string proxy)
    {
        RequirePrograms(proxy);
        await using var cluster = await OrdoUpCluster.StartAsync();
        var certificates = Path.Combine(cluster.WorkingDirectory, "certs");
        var port = TestPortAllocator.AllocateTcp();
        var members = cluster.MemberClients.Select(member => member.ApiAddress);
        await using var proxyProcess = await StartProxyAsync(proxy, cluster.WorkingDirectory, port, members);

        var url = $"https://localhost:{port}";
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = url,
            ["SSL_CERT_FILE"] = Path.Combine(certificates, "ca.pem"),
            ["CURL_CA_BUNDLE"] = Path.Combine(certificates, "ca.pem"),
        };
        await Eventually.TrueAsync(
            () => $"{proxy} forwards requests. It reported: {string.Join('\n', proxyProcess.ErrorLines)}",
            async () => (await RunCurlAsync($"{url}/health/ready")).ExitCode == 0
        );

        // With a key, each line is one request. All use the same gRPC stream, which the proxy must keep open.
        const int requests = 50;
        var lines = string.Concat(Enumerable.Repeat("text\n", requests));
        var offsets = (await RunOrdoAsync(lines, "topic", "publish", "lines", "--key", "line")).AssertSuccess();
        Assert.Equal($"{requests}", offsets[^1]);

        // The benchmark sends concurrent requests and checks every ID.
        string[] shortRun = ["--callers", "8", "--duration", "1s", "--warm-up", "0.1", "--rounds", "1"];
        (await RunOrdoAsync("", ["bench", "next", "--server", url, .. shortRun])).AssertSuccess();

        foreach (var version in new[] { "--http1.1", "--http2" })
        {
            (await RunCurlAsync(version, "-X", "POST", $"{url}/v1/sequences/a/next")).AssertSuccess();
            (
                await RunCurlAsync(version, "-d", "", "-H", $"Origin: {url}", $"{url}/v1/sequences/a/next")
            ).AssertSuccess();
            var node = $"{url}/v1/nodes/a%20b";
            (await RunCurlAsync(version, "-X", "PUT", "--json", """{"data":"b"}""", node)).AssertSuccess();
            (await RunCurlAsync(version, "-X", "DELETE", node)).AssertSuccess();
            var crossOriginResult = await RunCurlAsync(
                version,
                "-d",
                "",
                "-H",
                "Origin: null",
                $"{url}/v1/sequences/a/next"
            );
            Assert.Contains(
                $"{(int)HttpStatusCode.Forbidden}",
                string.Concat(crossOriginResult.ErrorLines),
                StringComparison.Ordinal
            );
        }

        // Check that a streamed event reaches the client while the response is still open. This fails if the proxy
        // buffers responses.
        (await RunOrdoAsync("", "topic", "publish", "news", "first")).AssertSuccess();
        await using var follower = TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["topic", "watch", "news", "--offset", "1"],
            environment
        );
        await follower.WaitForOutputLineAsync(line => line.Contains("first", StringComparison.Ordinal));
        (await RunOrdoAsync("", "topic", "publish", "news", "second")).AssertSuccess();
        await follower.WaitForOutputLineAsync(line => line.Contains("second", StringComparison.Ordinal));

        if (proxy == "nginx")
        {
            (await RunCurlAsync($"{url}/ordo/console/app.js")).AssertSuccess();
        }

        Task<ProcessResult> RunOrdoAsync(string input, params string[] arguments) =>
            TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                Repository.OrdoExecutablePath,
                arguments,
                environment,
                input
            );

        Task<ProcessResult> RunCurlAsync(params string[] arguments) =>
            TestChildProcess.RunAsync(
                cluster.WorkingDirectory,
                "curl",
                ["-fsS", "--noproxy", "*", .. arguments],
                environment
            );
    }

    [Theory]
    [InlineData("PUT", "/v1/nodes/a")]
    [InlineData("DELETE", "/v1/nodes/a")]
    [InlineData("POST", "/v1/sequences/a/next")]
    [InlineData("PUT", "/ordo/v1/nodes/a")]
    public async Task Nginx_does_not_repeat_a_write_whose_response_is_lost(string method, string path)
    {
        using var member = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        member.Start();
        var status = SendThroughNginxAsync(member, method, path);
        var accepted = member.AcceptSocketAsync(TestContext.Current.CancellationToken).AsTask();
        await await Task.WhenAny(status, accepted);
        using (var connection = await accepted)
        {
            Assert.NotEqual(0, await connection.ReceiveAsync(new byte[4096], TestContext.Current.CancellationToken));
        }

        await Eventually.TrueAsync("nginx responds or tries again", () => status.IsCompleted || member.Pending());
        Assert.False(member.Pending());
        Assert.Equal("502", await status);
    }

    [Theory]
    [InlineData("PUT", "/v1/nodes/a")]
    [InlineData("POST", "/ordo.v1.SequenceService/Next")]
    public async Task Nginx_soon_gives_up_on_machines_that_drop_packets(string method, string path)
    {
        // The kernel ignores attempts to connect while the backlog is full.
        using var member = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        member.Start(backlog: 0);
        using var filler = new TcpClient();
        await filler.ConnectAsync((IPEndPoint)member.LocalEndpoint, TestContext.Current.CancellationToken);

        Assert.Equal("504", await SendThroughNginxAsync(member, method, path));
    }

    /// <summary>Uses one listener for all three members. Returns the status, or 000 after half a minute.</summary>
    private static async Task<string> SendThroughNginxAsync(TcpListener member, string method, string path)
    {
        RequirePrograms("nginx");
        using var folder = new TemporaryFolder();
        var port = TestPortAllocator.AllocateTcp();
        var members = Enumerable.Repeat($"{member.LocalEndpoint}", 3);
        await using var nginx = await StartProxyAsync("nginx", folder.Path, port, members);
        await Eventually.TrueAsync("nginx listens", () => File.Exists(folder["nginx.pid"]));
        string[] options = ["-s", "--noproxy", "*", "--cacert", "certs/ca.pem", "--max-time", "30", "-o", "response"];
        var result = await TestChildProcess.RunAsync(
            folder.Path,
            "curl",
            [.. options, "-w", @"%{http_code}\n", "-X", method, $"https://localhost:{port}{path}"]
        );
        return Assert.Single(result.OutputLines);
    }

    private static void RequirePrograms(string proxy)
    {
        Prerequisite.Require(File.Exists($"/usr/sbin/{proxy}"), $"the package {proxy}");
        Prerequisite.RequirePrograms("curl");
    }

    private static async Task<TestChildProcess> StartProxyAsync(
        string proxy,
        string directory,
        int port,
        IEnumerable<string> members
    )
    {
        string[] createCertificates = ["certs", "create", "--out", "certs", "--host", "localhost"];
        (await TestChildProcess.RunOrdoAsync(directory, createCertificates)).AssertSuccess();
        var certificates = Path.Combine(directory, "certs");
        File.Copy(Path.Combine(certificates, "member.pem"), Path.Combine(certificates, "proxy.pem"));
        File.Copy(Path.Combine(certificates, "member.key"), Path.Combine(certificates, "proxy.pem.key"));
        var configuration = Path.Combine(directory, "proxy.conf");
        File.WriteAllText(
            configuration,
            SubstituteLocalAddresses(ReadDocumentedConfiguration(proxy), members, port, certificates)
        );
        string[] arguments = proxy == "nginx" ? ["-p", directory, "-e", "stderr", "-c"] : ["-db", "-f"];
        return TestChildProcess.Start(directory, $"/usr/sbin/{proxy}", [.. arguments, configuration]);
    }

    private static string ReadDocumentedConfiguration(string proxy)
    {
        var page = File.ReadAllText(Repository.GetFullPath("docs/guides/proxies.md"));
        var blocks = page.Split($"```{proxy}\n").Skip(1).Select(rest => rest.Split("```")[0]).ToList();
        if (proxy == "haproxy")
        {
            return blocks[0];
        }

        // The page's second code block is an nginx location block, which must be inserted before the closing brace of
        // the server block.
        return $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path temp;
                proxy_temp_path temp;
                fastcgi_temp_path temp;
                uwsgi_temp_path temp;
                scgi_temp_path temp;
                {{blocks[0].Insert(blocks[0].LastIndexOf('}'), blocks[1])}}
            }
            """;
    }

    private static string SubstituteLocalAddresses(
        string configuration,
        IEnumerable<string> members,
        int port,
        string certificates
    )
    {
        foreach (var (index, member) in members.Index())
        {
            configuration = configuration.Replace($"10.0.0.{index + 1}:7410", member, StringComparison.Ordinal);
        }

        return configuration
            .Replace("listen 443", $"listen 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("bind :443", $"bind 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("/etc/ordo", certificates, StringComparison.Ordinal);
    }
}
