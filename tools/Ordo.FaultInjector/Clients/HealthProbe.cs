namespace Ordo.FaultInjector;

/// <summary>Decides whether the cluster has recovered.</summary>
/// <param name="api">A client with the admin's token.</param>
internal sealed class HealthProbe(Cluster cluster, HttpApi api)
{
    /// <summary>A topic for writes whose content does not matter. It retains only one message.</summary>
    public const string TopicName = "probe";

    public HttpApi Api => api;

    public Task WaitUntilHealthyAsync(CancellationToken deadline) =>
        Retry.UntilSuccessAsync("The health check", () => CheckAsync(cluster.Members), deadline);

    /// <summary>Throws unless each member is ready, completes a write, and lists exactly these members.</summary>
    public Task CheckAsync(IReadOnlyList<Member> members) =>
        Task.WhenAll(members.Select(member => CheckAsync(member.Host, members)));

    public Task CheckReadyAsync(Host host) => api.GetAsync("/health/ready", host);

    public Task PublishAsync(Host host, byte[] message) =>
        api.SendAsync(HttpMethod.Post, $"/v1/topics/{TopicName}/messages", message, host);

    private async Task CheckAsync(Host host, IReadOnlyList<Member> expected)
    {
        await CheckReadyAsync(host);
        await PublishAsync(host, [0]);
        var status = await api.GetAsync("/v1/cluster", host);
        var listed = status["members"]!.AsArray().Select(member => ((int)member!["id"]!, (bool)member["voter"]!));
        if (!listed.ToHashSet().SetEquals(expected.Select(member => (member.Id, true))))
        {
            throw new ErrorResponseException(
                "unavailable",
                $"{host} has other voters than expected: {status.ToJsonString()}"
            );
        }

        cluster.Leader = expected.FirstOrDefault(member => member.Id == (int?)status["leader"])?.Host;
    }
}
