using Ordo.Transfer.Benchmarks;

return BenchCommand.Create().Parse(args).Invoke();
