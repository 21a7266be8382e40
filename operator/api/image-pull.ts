/** Whether the reason of a waiting container means that the kubelet cannot get its image. */
export function isImagePullFailure(waitingReason: string): boolean {
  return /^(ErrImage|ImagePull|InvalidImageName)/.test(waitingReason);
}
