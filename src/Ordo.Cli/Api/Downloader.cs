using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>Takes a long answer from the first server that gives one: a backup, a register.</summary>
internal static class Downloader
{
    private const string LogPositionHeader = "Ordo-Position";
    private const int BufferSize = 256 * 1024;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(0.5);

    /// <summary>How long a member may be silent: one without power says nothing for ever.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    /// <param name="description">What is wanted, for the line of a failure.</param>
    /// <param name="mediaType">The type that the answer is to have; null for the usual one.</param>
    /// <returns>Where in the order it was read, as far as the answer says it.</returns>
    /// <exception cref="CommandException">No server gave one; the line says why.</exception>
    /// <exception cref="IOException">It broke off, or the output takes nothing.</exception>
    public static async Task<string?> DownloadAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string description,
        string path,
        string? mediaType,
        Stream output,
        CancellationToken stop
    )
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) };
        handler.SslOptions.ClientCertificates = ClientCredentials.GetCertificates();
        using var client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        client.DefaultRequestHeaders.Authorization = ClientCredentials.BearerToken is { Length: > 0 } token
            ? new AuthenticationHeaderValue("Bearer", token)
            : null;
        client.DefaultRequestHeaders.Accept.ParseAdd(mediaType ?? "*/*");
        var errorMessage = "";
        foreach (var server in servers)
        {
            try
            {
                using var response = await WithIdleTimeoutAsync(
                    token => client.GetAsync($"{server.Url}{path}", HttpCompletionOption.ResponseHeadersRead, token),
                    stop
                );
                if (response.IsSuccessStatusCode)
                {
                    await CopyResponseBodyAsync(response, output, stop);
                    return response.Headers.TryGetValues(LogPositionHeader, out var position) ? position.First() : null;
                }

                errorMessage = ApiClient.GetErrorMessage(
                    new ApiResponse((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(stop))
                );
                if ((int)response.StatusCode is >= 400 and < 500)
                {
                    throw new CommandException(errorMessage); // Others would say the same.
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException or TimeoutException)
            {
                errorMessage = errorMessage.Length > 0 ? errorMessage : $"{server}: {failure.Message}";
            }
        }

        throw new CommandException($"No member gave {description}. {errorMessage}");
    }

    private static async Task<T> WithIdleTimeoutAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(IdleTimeout);
        try
        {
            return await read(timeout.Token);
        }
        catch (OperationCanceledException exception) when (!stop.IsCancellationRequested)
        {
            throw new TimeoutException($"The member has said nothing for {IdleTimeout.TotalSeconds:0} s.", exception);
        }
    }

    /// <summary>
    /// Once some of it is written, no other member can help: what that one has may be of another moment.
    /// </summary>
    /// <exception cref="IOException">It broke off.</exception>
    private static async Task CopyResponseBodyAsync(HttpResponseMessage response, Stream output, CancellationToken stop)
    {
        try
        {
            await CopyWithProgressAsync(await response.Content.ReadAsStreamAsync(stop), output, stop);
        }
        catch (Exception exception) when (exception is HttpRequestException or TimeoutException)
        {
            throw new IOException($"The answer broke off. {exception.Message}", exception);
        }
    }

    private static async Task CopyWithProgressAsync(Stream input, Stream output, CancellationToken stop)
    {
        using var progress = new ProgressLine();
        var buffer = new byte[BufferSize];
        var (bytes, lastReportedAt) = (0L, Stopwatch.GetTimestamp());
        while (await WithIdleTimeoutAsync(token => input.ReadAsync(buffer, token).AsTask(), stop) is > 0 and var count)
        {
            await output.WriteAsync(buffer.AsMemory(0, count), stop);
            bytes += count;
            if (Stopwatch.GetElapsedTime(lastReportedAt) > ProgressInterval)
            {
                lastReportedAt = Stopwatch.GetTimestamp();
                progress.Show($"{bytes / 1_000_000} MB");
            }
        }
    }
}
