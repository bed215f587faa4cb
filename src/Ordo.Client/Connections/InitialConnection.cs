namespace Ordo.Client.Connections;

/// <summary>Implements <see cref="OrdoClient.ConnectAsync"/>.</summary>
internal static class InitialConnection
{
    public static async Task ConnectAsync(
        ReadInvoker invoker,
        MemberConnectionManager connections,
        ClientSettings settings,
        TimeSpan retryFor,
        CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var deadline = invoker.DeadlineForNewCall;
        TimeSpan? firstFailureAt = null;
        while (
            await invoker.TryGetConnectionAsync(deadline, failsFast: false, cancellationToken).ConfigureAwait(false)
                is null
            && connections.UninitializedCluster is null
        )
        {
            invoker.ThrowIfClosed();

            // Measure retryFor from the end of the first attempt. That attempt can time out merely because this process
            // is still starting, and it should not use up the time for retries.
            firstFailureAt ??= settings.ElapsedSinceCreation;
            var failures = connections.ConnectFailures;
            if (failures.Values.FirstOrDefault(failure => failure.IsAuthenticationFailure) is { } denial)
            {
                throw new OrdoRejectedException(OrdoErrorCode.Unauthenticated, denial.Message, denial);
            }

            var isUnreachable = settings.Endpoints.All(endpoint =>
                failures.TryGetValue(endpoint, out var failure) && (!failure.WasRequestSent || failure.IsTlsFailure)
            );
            if (isUnreachable && settings.ElapsedSinceCreation - firstFailureAt >= retryFor)
            {
                throw new OrdoUnavailableException(
                    DescribeFailures(settings.Endpoints, failures),
                    failures[settings.Endpoints[0]]
                );
            }
        }
    }

    /// <summary>Explains why no endpoint is reachable. Each endpoint must have a failure.</summary>
    public static string DescribeFailures(
        IReadOnlyList<Uri> endpoints,
        IReadOnlyDictionary<Uri, MemberCallException> failures
    )
    {
        var causes = endpoints
            .GroupBy(endpoint => failures[endpoint].Message.TrimEnd('.'), endpoint => endpoint.Authority)
            .Select(group => $"{string.Join(", ", group)}: {group.Key}");
        var advice = endpoints.Any(endpoint => failures[endpoint].IsTlsFailure && endpoint.Scheme == Uri.UriSchemeHttps)
            ? $" {MemberCallException.TlsAdvice}"
            : "";
        return $"No member is reachable. {string.Join("; ", causes)}.{advice}";
    }
}
