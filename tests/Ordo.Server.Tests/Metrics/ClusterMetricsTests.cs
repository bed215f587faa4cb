using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Ordo.Server.Options;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

/// <summary>Runs two connected members with TLS in one process.</summary>
public sealed class TwoMemberTlsFixture : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestCluster _cluster;
    private readonly HttpClient _httpClient;

    public TwoMemberTlsFixture()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest("CN=ordo", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder()
        );
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), CertificateExpiry);
        var chainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        _httpClient = new HttpClient(
            new SocketsHttpHandler
            {
                SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = chainPolicy },
            }
        );
        File.WriteAllText(_folder["certificate.pem"], certificate.ExportCertificatePem());
        File.WriteAllText(_folder["key.pem"], key.ExportPkcs8PrivateKeyPem());
        _cluster = new TestCluster(2, opensZooKeeperPorts: true)
        {
            ConfigureOptions = options =>
                options with
                {
                    TlsFiles = new TlsFilePaths(_folder["certificate.pem"], _folder["key.pem"], ""),
                },
        };
    }

    public DateTimeOffset CertificateExpiry { get; } =
        new(DateTimeOffset.UtcNow.Year + 1, 1, 2, 3, 4, 5, TimeSpan.Zero);

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartAllAsync();
        await CreateConsumerAsync();
        using var response = await _httpClient.PostAsync(
            GetMemberUri(1, "/v1/sequences/mine/next"),
            content: null,
            TestContext.Current.CancellationToken
        );
        response.EnsureSuccessStatusCode();
        await _cluster.Clock.RunUntilAsync(
            Eventually.TrueAsync("member 2 has caught up", async () =>
                (await GetMetricLinesAsync(1)).Contains("ordo_peer_lag{member=\"2\"} 0")
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        _httpClient.Dispose();
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    public async Task<string[]> GetMetricLinesAsync(int memberId) =>
        (
            await _httpClient.GetStringAsync(GetMemberUri(memberId, "/metrics"), TestContext.Current.CancellationToken)
        ).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private Uri GetMemberUri(int memberId, string path) =>
        new($"https://127.0.0.1:{_cluster.MemberConfigEntries[memberId - 1].ApiPort}{path}");

    /// <summary>The metrics about consumers have no series until a member has sampled a consumer.</summary>
    private async Task CreateConsumerAsync()
    {
        var api = new TestApiClient(_httpClient);
        await api.PutAsync($"{GetMemberUri(1, "/v1/topics/orders")}", "{}");
        await api.PutAsync($"{GetMemberUri(1, "/v1/topics/orders/consumers/billing")}", "{}");
        await _cluster.Clock.AdvanceUntilAsync(
            "the consumer is sampled",
            async () =>
                (await GetMetricLinesAsync(1)).Any(line => line.StartsWith("ordo_consumer_", StringComparison.Ordinal)),
            TestClockExtensions.ShortStep
        );
    }
}

[Kind(TestKind.RealTime)]
public sealed partial class ClusterMetricsTests(TwoMemberTlsFixture fixture) : IClassFixture<TwoMemberTlsFixture>
{
    [Fact]
    public async Task Each_member_exports_its_own_metrics_and_the_lag_of_its_peer()
    {
        var (first, second) = (await fixture.GetMetricLinesAsync(1), await fixture.GetMetricLinesAsync(2));
        Assert.Single(first, line =>
            line.StartsWith("ordo_role{", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(first, line => line.StartsWith("ordo_peer_lag{member=\"1\"}", StringComparison.Ordinal));
        Assert.Single(first, line =>
            line.StartsWith("http_server_request_duration_seconds_count", StringComparison.Ordinal)
            && line.Contains("/next", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(second, line => line.Contains("/next", StringComparison.Ordinal));
        Assert.Contains("ordo_request_duration_seconds_count{operation=\"next\"} 1", first);
        Assert.Contains($"ordo_certificate_expiry_seconds{{}} {fixture.CertificateExpiry.ToUnixTimeSeconds()}", first);
    }

    [Fact]
    public async Task Metrics_reference_is_up_to_date()
    {
        // The exposition format describes each metric in the lines "# TYPE name type" and "# HELP name text".
        var lines = (await fixture.GetMetricLinesAsync(1)).Select(line => line.Split(' ', 4)).ToList();
        var help = lines
            .Where(line => line is ["#", "HELP", _, _])
            .ToDictionary(line => line[2], line => line[3], StringComparer.Ordinal);
        var rows = lines
            .Where(line => line is ["#", "TYPE", var name, _] && name.StartsWith("ordo_", StringComparison.Ordinal))
            .OrderBy(line => line[2], StringComparer.Ordinal)
            .Select(line => new[] { $"`{line[2]}`", line[3], GeneratedFile.Escape(help[line[2]]) });

        GeneratedFile.AssertSectionUpToDate(
            "docs/reference/metrics.md",
            GeneratedFile.FormatTable(["Metric", "Type", "Description"], rows)
        );
    }

    /// <summary>
    /// Users' dashboards, alerts and scripts depend on these metrics, so they must not be removed or renamed.
    /// </summary>
    [Theory]
    [InlineData("docs/reference/metrics.md", 40)]
    [InlineData("deploy/alerts.yml", 12)]
    [InlineData("deploy/grafana.json", 18)]
    public async Task Every_metric_named_in_docs_alerts_and_dashboard_is_exported(string file, int minCount)
    {
        var lines = await fixture.GetMetricLinesAsync(1);
        var exported = lines
            .SelectMany(line => MetricNameRegex().Matches(line).Select(match => match.Value))
            .ToHashSet(StringComparer.Ordinal);
        var text = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, file),
            TestContext.Current.CancellationToken
        );
        var referenced = MetricNameRegex()
            .Matches(text)
            .Select(match => match.Value)
            .Distinct(StringComparer.Ordinal)
            .ToList();
        Assert.InRange(referenced.Count, minCount, 200);
        Assert.Empty(referenced.Except(exported));
    }

    // Matches names that start with ordo_, process_, dotnet_ or http_. These can be metric names or label names.
    [GeneratedRegex(
        @"\b(ordo|process|dotnet|http)_[a-z_]+[a-z]\b",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: RegexDefaults.TimeoutMs
    )]
    private static partial Regex MetricNameRegex();
}
