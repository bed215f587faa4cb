using System.Security.Authentication;
using Ordo.Cli.Clients;
using Ordo.Client;

namespace Ordo.Cli.Cluster;

/// <summary>Asks every member when its certificate expires.</summary>
internal static class CertificateCheck
{
    private const string Advice = "Renew it, for example with 'ordo cluster configure'.";

    /// <summary>The alert OrdoCertificateExpires has the same limit.</summary>
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(14);

    public static async Task<IEnumerable<string>> FindWarningsAsync(ConnectionSettings connection, ClusterInfo cluster)
    {
        var others = cluster.Members.Where(member =>
            cluster.CertificateExpiresAt is not null && member.Id != cluster.Responder
        );
        var warnings = await Task.WhenAll(others.Select(member => CheckAsync(connection, member)));
        return warnings.Prepend(GetWarning(cluster.Responder, cluster.CertificateExpiresAt)).OfType<string>();
    }

    private static async Task<string?> CheckAsync(ConnectionSettings connection, ClusterMember member)
    {
        // The link to a learner may be slow or down, so its last report must suffice.
        if (member.Learner || !ApiServerAddress.TryParseList($"https://{member.Address}", out var servers))
        {
            return GetWarning(member.Id, member.CertificateExpiresAt);
        }

        try
        {
            var status = await ClusterProbe.FetchOwnStatusAsync(connection, servers[0]);
            return GetWarning(status.Responder, status.CertificateExpiresAt);
        }
        catch (OrdoException failure) when (failure.GetBaseException() is AuthenticationException cause)
        {
            return $"The certificate of member {member.Id} is not valid. {cause.Message.TrimEnd('.')}. {Advice}";
        }
        catch (OrdoException)
        {
            return $"The certificate of member {member.Id} was not checked, because {member.Address} did not answer.";
        }
    }

    private static string? GetWarning(int memberId, DateTimeOffset? expiresAt) =>
        expiresAt is { } expiry && expiry - DateTimeOffset.UtcNow < WarningPeriod
            ? $"The certificate of member {memberId} expires at {expiry:u}. {Advice}"
            : null;
}
