@echo off
rem Builds and runs Ordo on Windows. This script is untested. Unlike the Linux script, it runs the build every time
rem and does not protect the files of a running program.
dotnet build "%~dp0src\Ordo.Cli\Ordo.Cli.csproj" -c Release --artifacts-path "%~dp0artifacts\run" -p:RunAnalyzers=false -v q -nologo 1>&2 || exit /b 1
dotnet "%~dp0artifacts\run\bin\Ordo.Cli\release\ordo.dll" %*
