using System.Net;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.WebConsole;

namespace Ordo.Server.Tests.WebConsole;

public sealed class ConsoleFilesTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    [Fact]
    public async Task All_files_and_an_hour_of_chart_data_are_at_most_300_kB()
    {
        long bytes = RecentMetricsTests.MaxResponseBytes;
        var names = typeof(ConsoleFiles).Assembly.GetManifestResourceNames();
        Assert.Contains("console/views/tree.js", names);
        foreach (var name in names.Where(name => name.StartsWith("console/", StringComparison.Ordinal)))
        {
            var file = await member.Api.GetAsync(name == "console/index.html" ? "/" : name);
            Assert.Equal(HttpStatusCode.OK, file.Status);
            bytes += file.RawResponse.Content.Headers.ContentLength!.Value;
        }

        Assert.InRange(bytes, 0, 300_000);
    }

    [Fact]
    public async Task Content_security_policy_allows_no_other_host_and_no_inline_code()
    {
        var policy = (await member.Api.GetAsync("/")).GetHeader("Content-Security-Policy")!;
        Assert.StartsWith("default-src 'none';", policy, StringComparison.Ordinal);
        var sources = policy.Split("; ").SelectMany(directive => directive.Split(' ').Skip(1));
        Assert.All(sources, source => Assert.Matches("^'(none|self|script|sha256-.+)'$", source));
    }

    [Fact]
    public async Task Returns_304_for_a_matching_ETag()
    {
        var tag = (await member.Api.GetAsync("/console/app.js")).GetHeader("ETag")!;
        var second = await member.Api.SendAsync("GET", "/console/app.js", headers: ("If-None-Match", tag));
        Assert.Equal((HttpStatusCode.NotModified, ""), (second.Status, second.BodyText));
    }
}
