using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;

namespace Ordo.Server.Tests.Access;

public sealed class StartupSecurityTests
{
    [Fact]
    public async Task Insecure_bootstrap_is_rejected_unless_it_is_allowed_or_embedded()
    {
        using var directory = new TemporaryFolder();
        using var logger = new RecordingLogger();
        var options = new OrdoMemberOptions
        {
            MemberId = 1,
            Members = [.. TestCluster.CreateMemberConfigEntries(directory, 1)],
            DataDirectory = directory.Path,
        };
        await using var host = MemberHostFactory.Open(options, logger);

        var failure = Assert.Throws<ServerStartException>(() => Check(options));
        Assert.Contains("--insecure", failure.Message, StringComparison.Ordinal);

        Check(options with { AllowsInsecureInitialization = true });
        Check(options with { IsEmbedded = true });
        Assert.Equal(2, logger.GetMessages(LogLevel.Warning).Count);

        void Check(OrdoMemberOptions candidate) =>
            StartupSecurity.RejectOrWarnIfInsecurelyExposed(host, candidate, IPAddress.Any, logger);
    }
}
