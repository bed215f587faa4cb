# Publishes a release when a version tag is pushed. CONTRIBUTING.md lists what the repository needs for that.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  all-tests:
    uses: ./.github/workflows/all-tests.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # The system that links the native executable determines which glibc it needs. This image is Debian 12 with gcc.
    container:
      image: node:22-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install --yes --no-install-recommends jq zip python3-{build,setuptools,wheel}
      - run: ./test
      # The commit can have several tags, so name the one that was pushed.
      - run: eng/release "${GITHUB_REF_NAME#v}" --require-all-platforms
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  smoke-test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { platform: linux-x64, runner: ubuntu-latest }
          - { platform: linux-arm64, runner: ubuntu-24.04-arm }
          - { platform: win-x64, runner: windows-latest }
          - { platform: osx-arm64, runner: macos-latest }
          - { platform: osx-x64, runner: macos-15-intel }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Kill the leader of a cluster under load
        env:
          PLATFORM: ${{ matrix.platform }}
        run: |
          name=ordo-${GITHUB_REF_NAME#v}-$PLATFORM
          if [[ $PLATFORM == win-* ]]; then
            unzip -q "$name.zip"
          else
            tar -xzf "$name.tar.gz"
          fi
          "$name/ordo" demo

  container-image:
    needs: [all-tests, smoke-test]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - uses: docker/setup-qemu-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Build and push the image for amd64 and arm64
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          for architecture in amd64 arm64; do
            name=ordo-$version-linux-${architecture/amd64/x64}
            tar -xzf "$name.tar.gz"
            docker build --pull --platform "linux/$architecture" --tag "$image-$architecture" \
              --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$name"
          done
          docker run --rm "$image-amd64" --version
          docker push "$image-amd64"
          docker push "$image-arm64"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"

  # A version on nuget.org cannot be replaced, so the packages are pushed after everything has been built.
  packages-and-archives:
    needs: container-image
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: sha256sum --check --strict SHA256SUMS
      - name: Push the packages and their symbols
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push '*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" ./* --verify-tag --generate-notes --prerelease="$PRERELEASE"
