return Ordo.Cli.OrdoProgram.Run(args);
