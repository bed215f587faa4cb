using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>Shows how much of a long input has been read, if standard error is a terminal.</summary>
internal static class RowProgress
{
    private const int RowsPerUpdate = 100_000;

    public static IEnumerable<T> WithProgress<T>(this IEnumerable<T> rows)
    {
        using var progress = new ProgressLine();
        var count = 0L;
        foreach (var row in rows)
        {
            yield return row;
            if (++count % RowsPerUpdate == 0)
            {
                progress.Show($"read {count:N0} rows of the file");
            }
        }
    }

    public static async IAsyncEnumerable<T> WithProgressAsync<T>(
        this IAsyncEnumerable<T> pages,
        Func<T, int> countEntries
    )
    {
        using var progress = new ProgressLine();
        var count = 0L;
        await foreach (var page in pages)
        {
            yield return page;
            count += countEntries(page);
            if (count % RowsPerUpdate < countEntries(page))
            {
                progress.Show($"read {count:N0} numbers of the register");
            }
        }
    }
}
