using System.Diagnostics;

namespace Ordo.Architecture.Tests.Systems.Impure.Core;

/// <summary>Deliberately violates the purity rules, so that tests can check that violations are detected.</summary>
internal sealed class ImpureSample
{
    private readonly List<Func<int, long>> _clockReadingLambdas = [];

    public static int Increment(int number) => checked(number + 1);

    public void AddClockReadingLambda() => _clockReadingLambdas.Add(static number => number + DateTime.UtcNow.Ticks);

    public static IEnumerable<int> UseIterator(int number)
    {
        yield return number;
    }

    public static Dictionary<string, FileInfo[]>? UseFileInfo() => null;

    public static Process? UseProcess() => null;

    public static string UseOtherProject() => Repository.Root;

    public static async Task UseTaskAsync() => await Task.CompletedTask;

    public static Guid UseRandomGuid() => Guid.NewGuid();
}
