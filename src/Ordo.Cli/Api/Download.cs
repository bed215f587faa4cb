using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>Takes a long answer from the first server that gives one: a backup, a register.</summary>
internal static class Download
{
    private const string PositionHeader = "Ordo-Position";
    private const int PartBytes = 256 * 1024;

    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(0.5);

    /// <summary>How long a member may be silent: one without power says nothing for ever.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <param name="what">What is wanted, for the line of a failure.</param>
    /// <param name="type">The type that the answer is to have; null for the usual one.</param>
    /// <returns>Where in the order it was read, as far as the answer says it.</returns>
    /// <exception cref="CommandException">No server gave one; the line says why.</exception>
    /// <exception cref="IOException">It broke off, or the output takes nothing.</exception>
    public static async Task<string?> LoadAsync(
        IReadOnlyList<ApiServer> servers,
        string what,
        string path,
        string? type,
        Stream output,
        CancellationToken stop
    )
    {
        using var connections = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) };
        connections.SslOptions.ClientCertificates = Credentials.Certificates();
        using var client = new HttpClient(connections) { Timeout = Timeout.InfiniteTimeSpan };
        client.DefaultRequestHeaders.Authorization = Credentials.Token is { Length: > 0 } token
            ? new AuthenticationHeaderValue("Bearer", token)
            : null;
        client.DefaultRequestHeaders.Accept.ParseAdd(type ?? "*/*");
        var trouble = "";
        foreach (var server in servers)
        {
            try
            {
                using var answer = await InTimeAsync(
                    token => client.GetAsync($"{server.Url}{path}", HttpCompletionOption.ResponseHeadersRead, token),
                    stop
                );
                if (answer.IsSuccessStatusCode)
                {
                    await CopyAsync(answer, output, stop);
                    return answer.Headers.TryGetValues(PositionHeader, out var position) ? position.First() : null;
                }

                trouble = ApiClient.Problem(
                    new ApiAnswer((int)answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(stop))
                );
                if ((int)answer.StatusCode is >= 400 and < 500)
                {
                    throw new CommandException(trouble); // Others would say the same.
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or TimeoutException)
            {
                trouble = trouble.Length > 0 ? trouble : $"{server}: {failure.Message}";
            }
        }

        throw new CommandException($"No member gave {what}. {trouble}");
    }

    private static async Task<T> InTimeAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken stop)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(stop);
        late.CancelAfter(Patience);
        try
        {
            return await read(late.Token);
        }
        catch (OperationCanceledException silent) when (!stop.IsCancellationRequested)
        {
            throw new TimeoutException($"The member has said nothing for {Patience.TotalSeconds:0} s.", silent);
        }
    }

    /// <summary>
    /// Once some of it is written, no other member can help: what that one has may be of another moment.
    /// </summary>
    /// <exception cref="IOException">It broke off.</exception>
    private static async Task CopyAsync(HttpResponseMessage answer, Stream output, CancellationToken stop)
    {
        try
        {
            await CopyAsync(await answer.Content.ReadAsStreamAsync(stop), output, stop);
        }
        catch (Exception broken) when (broken is HttpRequestException or TimeoutException)
        {
            throw new IOException($"The answer broke off. {broken.Message}", broken);
        }
    }

    private static async Task CopyAsync(Stream input, Stream output, CancellationToken stop)
    {
        using var progress = new ProgressLine();
        var buffer = new byte[PartBytes];
        var (bytes, told) = (0L, Stopwatch.GetTimestamp());
        while (await InTimeAsync(token => input.ReadAsync(buffer, token).AsTask(), stop) is > 0 and var count)
        {
            await output.WriteAsync(buffer.AsMemory(0, count), stop);
            bytes += count;
            if (Stopwatch.GetElapsedTime(told) > ProgressEvery)
            {
                told = Stopwatch.GetTimestamp();
                progress.Show($"{bytes / 1_000_000} MB");
            }
        }
    }
}
